namespace Weir.Node.Operate.Series;

/// <param name="Examples">A few values of the label. Empty unless the report is on a single metric.</param>
internal sealed record SeriesLabelAnswer(string Name, long Values, bool IsEstimate, IReadOnlyList<string> Examples);

/// <param name="IsEstimate">Whether <paramref name="Series"/> is an estimate.</param>
/// <param name="IsRateEstimate">Whether some samples were pushed to Weir instead of scraped. They have no scrape
/// interval, so their rate was measured during the observation.</param>
internal record SeriesAmount(long Series, double SamplesPerMinute, bool IsEstimate, bool IsRateEstimate);

/// <param name="Name">The metric, tenant, node or label value.</param>
/// <param name="Share">Of the group's series, from 0 to 1.</param>
/// <param name="TopLabel">The label with the most values.</param>
internal sealed record SeriesRowAnswer(
    string Name, long Series, double SamplesPerMinute, bool IsEstimate, bool IsRateEstimate, double Share,
    SeriesLabelAnswer? TopLabel) : SeriesAmount(Series, SamplesPerMinute, IsEstimate, IsRateEstimate);

/// <summary>Targets of a component that are scraped more often than once a minute.</summary>
/// <param name="SamplesPerScrape">The samples of one scrape, which is also the rate per minute if the interval were one
/// minute.</param>
internal sealed record IntervalAnswer(string Component, double Seconds, double SamplesPerMinute, long SamplesPerScrape);

/// <param name="Endpoint">"" if all endpoints get the same samples, or if the caller is limited to tenants.</param>
/// <param name="Tenant">Empty if the series have no tenant. Null if the report is grouped by tenant.</param>
/// <param name="Rows">If the request has a <c>drop</c> expression, only the rows that it matches.</param>
/// <param name="Other">The sum of the rows beyond the limit. Null if there are none.</param>
/// <param name="Labels">The metric's labels. Empty unless the report is on a single metric.</param>
/// <param name="Saved">The series and samples that the drop rule would save. Null if the request has no <c>drop</c>
/// expression.</param>
internal sealed record SeriesGroupAnswer(
    string Destination, string Endpoint, string? Tenant, long Series, double SamplesPerMinute, bool IsEstimate,
    bool IsRateEstimate, IReadOnlyList<SeriesRowAnswer> Rows, SeriesRowAnswer? Other,
    IReadOnlyList<SeriesLabelAnswer> Labels, IReadOnlyList<IntervalAnswer> Intervals, SeriesRowAnswer? Saved)
    : SeriesAmount(Series, SamplesPerMinute, IsEstimate, IsRateEstimate);

/// <param name="Component">The id of the component that gets the rule, or that the new component goes before.</param>
/// <param name="Nodes">The first few nodes whose configuration needs the rule.</param>
/// <param name="Instruction">Where to put the rule, and how to apply it.</param>
/// <param name="Text">The rule in Alloy syntax.</param>
internal sealed record DropRuleAnswer(string Component, IReadOnlyList<string> Nodes, string Instruction, string Text);

internal sealed record DropAnswer(string Regex, IReadOnlyList<DropRuleAnswer> Rules, IReadOnlyList<string> Warnings);

/// <param name="Nodes">The number of nodes that answered.</param>
/// <param name="Targets">0 for a reader that is limited to tenants, as is <paramref name="TargetsSeen"/>.</param>
/// <param name="Missing">Which nodes, targets or series are not counted, and why.</param>
internal sealed record SeriesBasis(
    double Seconds, int Nodes, int Targets, int TargetsSeen, IReadOnlyList<string> Missing, IReadOnlyList<string> Notes)
{
    public bool IsPartial => Missing.Count > 0;
}

internal sealed record SeriesAnswer(
    string By, string Metric, IReadOnlyList<SeriesGroupAnswer> Groups, DropAnswer? Drop, SeriesBasis Basis);

/// <param name="RemainingSeconds">An upper bound on the remaining time.</param>
internal sealed record SeriesProgress(double Seconds, double RemainingSeconds, int Targets, int TargetsSeen);
