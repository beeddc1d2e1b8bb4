using Microsoft.AspNetCore.WebUtilities;

namespace Weir.Node.Collect.Metrics.Exporters;

/// <summary>The parameters of a scrape of a multi-target exporter.</summary>
/// <param name="Target">The <c>target</c> parameter, or "" if there is none.</param>
/// <param name="Module">The <c>module</c> parameter, or "" for the exporter's default module.</param>
/// <param name="Timeout">The scrape's timeout.</param>
/// <param name="IsForeign">Whether the request came over the network. It may then probe only configured
/// targets.</param>
internal sealed record PageQuery(string Target, string Module, TimeSpan Timeout, bool IsForeign)
{
    /// <param name="query">A URL's query string, such as <c>?target=x</c>.</param>
    public static PageQuery Parse(string query, TimeSpan timeout, bool isForeign)
    {
        var values = QueryHelpers.ParseQuery(query);
        return new PageQuery(values.GetValueOrDefault("target").ToString(),
            values.GetValueOrDefault("module").ToString(), timeout, isForeign);
    }
}

/// <summary>An exporter that probes a target for each scrape. Probes may run concurrently.</summary>
internal interface IProber
{
    /// <returns>An error message, or "" if the metrics were written. A failed probe writes metrics too.</returns>
    ValueTask<string> ProbeAsync(PageQuery query, FamilyPage page, CancellationToken cancel);
}
