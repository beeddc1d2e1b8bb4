using Weir.Node.Features;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Series;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Series;

/// <summary>Merges the series of all nodes into the answer to one request. Not thread-safe.</summary>
internal sealed class SeriesReport(SeriesQuery query, FleetContext fleet)
{
    /// <summary>The maximum number of notes about scrape intervals.</summary>
    private const int IntervalNotesMax = 5;

    private readonly ObservedSeries _counts = new(SeriesLimits.FleetScale);
    private readonly DropRules? _rules = query.Drop is null ? null : new DropRules(query);
    private readonly SortedSet<string> _dropping = new(StringComparer.Ordinal);
    private bool _lacksSeries;
    private bool _lacksLabels;

    private bool IsByNode => query.Grouping == SeriesGrouping.Node;

    /// <exception cref="InvalidDataException">The part is malformed.</exception>
    public void Add(Member node, string name, SeriesPart part)
    {
        _lacksSeries |= part.LacksSeries;
        _lacksLabels |= part.LacksLabels;
        foreach (var sent in part.Groups)
        {
            var tenant = ResolveTenant(node, sent);
            if (!IsAccepted(node, tenant)) continue;
            if (query.Tenants.Count > 0 && !query.Tenants.Contains(tenant)) continue;
            var isByTenant = query.Grouping == SeriesGrouping.Tenant;
            var key = new SeriesGroupKey(sent.Destination, sent.Endpoint, isByTenant ? null : tenant);
            if (_counts.GetOrAddGroup(key) is not { } group) continue;
            foreach (var row in sent.Rows)
            {
                var value = isByTenant ? tenant : IsByNode ? name : row.Value;
                _counts.Merge(_counts.GetOrAddRow(group, new SeriesRowKey(row.Metric, value)), row);
            }

            foreach (var one in sent.Intervals.Where(one => one is { Seconds: >= 1e-9 and < 60, Samples: > 0 }))
                _counts.AddInterval(group, one.Component, one.Seconds, Math.Min(one.Samples, int.MaxValue));
            _rules?.AddSender(node, name, sent, part.Places);
        }

        _rules?.AddDropping(node, name, part.Places);
        if (part.Places.Any(place => place.IsDropping)) _dropping.Add(name);
    }

    public SeriesAnswer Complete(SeriesBasis basis)
    {
        var drop = _rules?.Describe(_counts.Groups.Values);
        var dropped = drop is null ? null : DropRules.Compile(drop.Regex);
        var groups = _counts.Groups.Select(group => Describe(group.Key, group.Value, dropped))
            .Where(group => group.Series > 0).OrderByDescending(group => group.Series)
            .ThenBy(group => $"{group.Destination} {group.Endpoint} {group.Tenant}", StringComparer.Ordinal).ToList();
        List<string> missing = [.. basis.Missing];
        if (_lacksSeries || _counts.LacksSeries)
            missing.Add("there are too many rows or series to count them all: choose one metric or tenant");
        List<string> notes = [.. DescribeIntervals(drop is null ? groups : []), .. basis.Notes];
        if (_dropping.Count > 0 && !query.IsConfined)
        {
            var others = _dropping.Count > 1 ? $" and {Amount.Of(_dropping.Count - 1, "more node")}" : "";
            notes.Add($"series_guard drops new series on {_dropping.Min}{others}. They are not counted here, and "
                + $"{CommandCatalogue.Status} names their metric. "
                + "Series that ended in the last 20 minutes keep their places.");
        }

        if (_lacksLabels || _counts.LacksLabels)
            notes.Add("There are too many labels to count all their values. Choose one metric to see its labels.");
        if (groups.Exists(group => group.IsRateEstimate))
            notes.Add("Pushed series are counted only if they had a sample during the observation.");
        if (IsByNode && groups.Exists(group => !group.IsEstimate && group.Rows.Sum(row => row.Series) > group.Series))
            notes.Add("Several nodes send the same series. The total counts them once.");
        return new SeriesAnswer(query.By, query.Metric, groups, drop, basis with { Missing = missing, Notes = notes });
    }

    private static IEnumerable<string> DescribeIntervals(List<SeriesGroupAnswer> groups) => groups
        .SelectMany(group => group.Intervals).GroupBy(one => (one.Component, one.Seconds))
        .Select(all => (all.Key, Now: all.Sum(one => one.SamplesPerMinute), Then: all.Sum(one => one.SamplesPerScrape)))
        .OrderByDescending(one => one.Now - one.Then).Take(IntervalNotesMax)
        .Select(one => FormattableString.Invariant(
            $"{one.Key.Component} scrapes every {one.Key.Seconds:0.###}s, which multiplies its samples by ")
            + FormattableString.Invariant($"{60 / one.Key.Seconds:0.#}: {one.Now:#,0} a minute. ")
            + $"With scrape_interval = \"60s\" it would send {Amount.Of(one.Then, "sample")} a minute.");

    /// <summary>Whether the writers accept the series. They reject a tenant that the host is not enrolled
    /// for.</summary>
    private bool IsAccepted(Member node, string tenant) =>
        !fleet.IsWriter || HostRights.IsEnrolledFor(node.State, tenant);

    /// <summary>Returns the tenant under which a node's series are stored. Those without one get the tenant of the
    /// writers' endpoint.</summary>
    private string ResolveTenant(Member node, SeriesGroupPart sent)
    {
        if (sent.Tenant.Length > 0 || node.IsWriter || !fleet.IsWriter) return sent.Tenant;
        var pushedTo = node.State.Destinations.FirstOrDefault(one => one.Id == sent.Destination)?.PushedTo;
        var destination = string.IsNullOrEmpty(pushedTo) ? sent.Destination : pushedTo;
        return fleet.Delivery.Destinations.FirstOrDefault(one => one.Id == destination).Settings?.TenantOf("") ?? "";
    }

    private SeriesGroupAnswer Describe(SeriesGroupKey key, ObservedGroup group, GoRegex? dropped)
    {
        var families = new SeriesRows(group);
        var wanted = families.GetFamily(query.Metric);
        var all = group.Rows.Where(row => wanted.Length == 0 || families.GetFamily(row.Key.Metric) == wanted).ToList();
        var total = SeriesRows.Sum(all.ConvertAll(row => row.Value), IsByNode);
        var listed = dropped is null ? all : all.FindAll(row => DropRules.Matches(dropped, row.Key));
        var ranked = listed.GroupBy(row => GetName(row.Key), row => row.Value)
            .Select(rows => (Name: rows.Key, Rows: rows.ToList(), Series: rows.Sum(row => row.Series.Count)))
            .OrderByDescending(one => one.Series).ThenBy(one => one.Name, StringComparer.Ordinal).ToList();
        var rest = ranked.Skip(query.Limit).SelectMany(one => one.Rows).ToList();
        return new SeriesGroupAnswer(
            key.Destination, query.IsConfined ? "" : DisplayUrl.ShowEndpoint(key.Endpoint),
            key.Tenant, total.Series, total.SamplesPerMinute,
            total.IsEstimate, total.IsRateEstimate,
            [
                .. ranked.Take(query.Limit).Select(one =>
                    ToRow(one.Name, one.Rows) with { TopLabel = SeriesRows.ListLabels(one.Rows).FirstOrDefault() }),
            ],
            rest.Count == 0 ? null : ToRow(Amount.Of(ranked.Count - query.Limit, "other"), rest, IsByNode),
            wanted.Length == 0 ? [] : SeriesRows.ListLabels(all.Select(row => row.Value)),
            [
                .. group.Intervals.Select(one => new IntervalAnswer(
                    one.Key.Component, one.Key.Seconds, Math.Round(one.Value * 60 / one.Key.Seconds, 1), one.Value)),
            ],
            dropped is null ? null : ToRow("", listed.ConvertAll(row => row.Value)));

        string GetName(SeriesRowKey row) =>
            query.Grouping == SeriesGrouping.Metric || row.Metric == SeriesRowKey.Overflow.Metric
                ? families.GetFamily(row.Metric) : row.Value;

        SeriesRowAnswer ToRow(string name, List<ObservedRow> rows, bool overlap = false)
        {
            var sum = SeriesRows.Sum(rows, overlap);
            return new SeriesRowAnswer(
                name, sum.Series, sum.SamplesPerMinute, sum.IsEstimate, sum.IsRateEstimate,
                Math.Min(1, (double)sum.Series / Math.Max(1, total.Series)), null);
        }
    }
}
