using Microsoft.AspNetCore.WebUtilities;

namespace Weir.Node.Metrics.Exporters;

/// <summary>What a scrape asks an exporter for that has a page for each target.</summary>
/// <param name="Target">"" where it names none.</param>
/// <param name="Module">"" for the exporter's default.</param>
/// <param name="Timeout">Of the scrape.</param>
/// <param name="IsForeign">It came over the network: it may ask only for what the configuration names.</param>
internal sealed record PageQuery(string Target, string Module, TimeSpan Timeout, bool IsForeign)
{
    /// <param name="query">Of a URL, <c>?target=x</c>.</param>
    public static PageQuery Parse(string query, TimeSpan timeout, bool isForeign)
    {
        var values = QueryHelpers.ParseQuery(query);
        return new PageQuery(values.GetValueOrDefault("target").ToString(),
            values.GetValueOrDefault("module").ToString(), timeout, isForeign);
    }
}

/// <summary>Asks servers from outside: one page a target, any number at once.</summary>
internal interface IProber
{
    /// <returns>Why there is no page; "" where it was written. A target that fails has a page too.</returns>
    ValueTask<string> ProbeAsync(PageQuery query, FamilyPage page, CancellationToken cancel);
}
