using Weir.Node.Operate.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Operate.Series;

internal enum SeriesGrouping { Metric, Tenant, Node, Label }

/// <summary>The parameters of a series report.</summary>
/// <param name="By">The grouping as the request gives it: <c>metric</c>, <c>tenant</c>, <c>node</c> or a label.</param>
/// <param name="Metric">The metric to report on. Empty for all metrics.</param>
/// <param name="Drop">Matches the metrics for which a rule is wanted.</param>
/// <param name="Tenants">The tenants to report on. Empty for all tenants.</param>
internal sealed record SeriesQuery(
    string By, string Metric, GoRegex? Drop, IReadOnlyList<string> Tenants, int Limit, int Seconds)
{
    /// <summary>The prefix that forces grouping by a label whose name is also a built-in grouping, as in
    /// <c>label:node</c>.</summary>
    private const string LabelPrefix = "label:";

    /// <summary>The text of <see cref="Drop"/>.</summary>
    public string Expression { get; init; } = "";

    /// <summary>The caller may see only its tenants, and so no targets or endpoints.</summary>
    public bool IsConfined { get; init; }

    /// <summary>Only some nodes or tenants are observed.</summary>
    public bool IsNarrowed { get; init; }

    public SeriesGrouping Grouping => By switch
    {
        "metric" or SeriesLabels.Name => SeriesGrouping.Metric,
        "tenant" => SeriesGrouping.Tenant,
        "node" => SeriesGrouping.Node,
        _ => SeriesGrouping.Label,
    };

    private string Label => By.StartsWith(LabelPrefix, StringComparison.Ordinal) ? By[LabelPrefix.Length..] : By;

    /// <param name="allowed">The tenants of a reader; null for all.</param>
    /// <exception cref="InvalidDataException">A parameter is invalid.</exception>
    public static SeriesQuery Read(SearchParameters asked, IReadOnlySet<string>? allowed)
    {
        foreach (var name in (ReadOnlySpan<string>)["by", "metric", "drop", "tenant"])
        {
            if (asked[name].Length > SeriesLimits.TextLengthMax)
                throw new InvalidDataException($"{name}: expected at most {SeriesLimits.TextLengthMax} characters");
        }

        GoRegex? drop = null;
        if (asked["drop"].Length > 0 && !GoRegex.TryCompileAnchored(asked["drop"], out drop, out var error))
            throw new InvalidDataException($"drop: {error}; expected a regular expression such as node_scrape_.*");
        if (drop is not null && asked["by"] + asked["metric"] != "")
            throw new InvalidDataException("drop cannot be combined with by or metric");
        if (asked["by"] == LabelPrefix) throw new InvalidDataException($"by={LabelPrefix} needs the name of a label");
        List<string> tenants = [.. allowed ?? Enumerable.Empty<string>()];
        if (allowed is null && asked["tenant"].Length > 0) tenants.Add(asked["tenant"]);
        return new SeriesQuery(
            asked["by"].Length > 0 ? asked["by"] : "metric", asked["metric"], drop, tenants,
            asked.ReadNumber("limit", SeriesLimits.RowsDefault),
            asked.ReadNumber("seconds", SeriesLimits.SecondsMax))
        {
            Expression = asked["drop"],
            IsConfined = allowed is not null,
            IsNarrowed = tenants.Count > 0 || asked["node"].Length > 0,
        };
    }

    public ObserveSeries CreateOrder(ulong id)
    {
        var order = new ObserveSeries
        {
            Observation = id,
            Seconds = Seconds,
            Metric = Metric,
            ByMetric = Grouping == SeriesGrouping.Metric || Metric.Length > 0,
            ByLabel = Grouping == SeriesGrouping.Label ? Label : "",
            CountsLabels = Drop is null,
        };
        // Also request series without a tenant, because a host does not know which tenant the writer gives them.
        if (Tenants.Count > 0) order.Tenants.Add(Tenants.Append(""));
        return order;
    }
}
