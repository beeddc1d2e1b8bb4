using Weir.Node.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operations.Search;

/// <summary>Identifies the source of a found line, such as one file or container, across the nodes and tenants of a
/// fleet. Only lines of the same source are joined into an entry.</summary>
/// <param name="Key">See <see cref="EntrySource"/>.</param>
internal readonly record struct FleetSource(string Node, string Tenant, ulong Key)
{
    public static FleetSource Of(FoundLine line) => new(
        line.Origin.Node, line.Origin.Tenant, EntrySource.GetKey(line.Stream, EntrySource.SelectValues(line.Fields)));
}

/// <summary>Asks nodes for the lines around matches, for one search. An entry may lie partly in a host's spool and
/// partly in a writer's store, so both are asked.</summary>
internal sealed class NeighbourSearch(FleetSearch fleet, SearchLines search, LabelSets labelSets)
{
    /// <summary>The maximum number of requests that one search sends to each older node that cannot find the lines
    /// around a match itself.</summary>
    private const int RangeRequestsMax = 64;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, int> _rangeRequests = new(StringComparer.Ordinal);

    /// <summary>Nodes that did not answer in full, and why.</summary>
    public SortedSet<string> Missing { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether the limit of requests to an older node has been reached, so that the search must end.</summary>
    public bool IsExhausted { get; private set; }

    /// <param name="matches">The matching lines, in the order of the search.</param>
    public async Task<NearestLines> FindAsync(IReadOnlyList<FoundLine> matches, CancellationToken late)
    {
        var lines = new NearestLines(SearchLimits.LinesMax, search.IsForward);
        var sources = matches.GroupBy(FleetSource.Of).ToList();
        var atOnce = new ParallelOptions { MaxDegreeOfParallelism = SearchLimits.NodesAtOnceMax };
        var requests = fleet.Answered.Values.Select(one => (one.Node, one.HasEntries, Sources: sources.FindAll(source =>
            source.Key.Node == one.Node.Id
            || (one.HasStore && fleet.FindOrigin(source.First(), one.Node) == source.Key.Node)))).ToList();
        await Parallel.ForEachAsync(requests.Where(one => one.Sources.Count > 0), atOnce, async (one, _) =>
        {
            if (one.HasEntries) await AskForNeighboursAsync(one.Node, one.Sources, lines, late);
            else await AskForRangesAsync(one.Node, one.Sources, lines, late);
        });
        return lines;
    }

    private async Task AskForNeighboursAsync(
        Member node, List<IGrouping<FleetSource, FoundLine>> sources, NearestLines lines, CancellationToken late)
    {
        var order = CreateOrder("", "", 0, long.MaxValue, search.IsForward);
        order.Limit = SearchLimits.LinesMax;
        order.NeighboursOf.Add(sources.Select(source => new SourceLines
        {
            Tenant = source.Key.Tenant, Stream = source.First().Stream.ToString(),
            MetadataValues = { EntrySource.SelectValues(source.First().Fields) },
            Timestamps = { source.Select(line => line.Timestamp) },
        }));
        var (found, hasMore) = await AskAsync(node, order, late);
        lock (_gate)
        {
            foreach (var line in found) lines.Add(line);
            if (hasMore && found.Count > 0) lines.EndAt(found[^1].Timestamp);
        }
    }

    /// <summary>Fetches neighbours from a node of 0.4.0 or older, by searching the time before and after each match.
    /// One such range usually covers further matches of the same source.</summary>
    private async Task AskForRangesAsync(
        Member node, List<IGrouping<FleetSource, FoundLine>> sources, NearestLines lines, CancellationToken late)
    {
        var windows = sources.ToDictionary(
            source => source.Key, source => new EntryWindows(source.Select(line => line.Timestamp)));
        var covered = new Dictionary<FleetSource, (long From, long To)>();
        var matches = sources.SelectMany(source => source.Select(line => (Source: source.Key, Line: line)))
            .OrderBy(match => search.IsForward ? match.Line.Timestamp : -match.Line.Timestamp);
        foreach (var (source, match) in matches)
        {
            var time = match.Timestamp;
            if (covered.TryGetValue(source, out var range) && time >= range.From && time < range.To) continue;
            if (!TryCountRequests(node, 2))
            {
                lock (_gate) lines.EndAt(time);
                return;
            }

            var own = windows[source];
            var filter = SourceSelector.Create([.. match.Stream.Labels]);
            var before = await AskAsync(node, CreateOrder(filter, source.Tenant, own.From, time + 1, false), late);
            var after = await AskAsync(node, CreateOrder(filter, source.Tenant, time + 1, own.To, true), late);
            before.Lines.Reverse();
            var near = before.Lines.Concat(after.Lines).Where(line => FleetSource.Of(line) == source).ToList();
            var boundaries = own.Narrow(near);
            covered[source] = (
                before.HasMore ? boundaries.FirstOrDefault(time) : 0,
                after.HasMore ? boundaries.LastOrDefault(time) : long.MaxValue);
            lock (_gate)
            {
                foreach (var line in near)
                    if (own.Overlaps(line.Timestamp, line.Timestamp)) lines.Add(line);
            }
        }
    }

    private bool TryCountRequests(Member node, int count)
    {
        lock (_gate)
        {
            var sent = _rangeRequests.GetValueOrDefault(node.Id);
            if (sent >= RangeRequestsMax) return false;
            _rangeRequests[node.Id] = sent + count;
            IsExhausted |= sent + count >= RangeRequestsMax;
            return true;
        }
    }

    private SearchLines CreateOrder(string filter, string tenant, long from, long to, bool isForward) => new()
    {
        Filter = filter, Tenant = tenant, From = from, To = to, Limit = EntryJoiner.LinesMax, IsForward = isForward,
        SkipsSpool = search.SkipsSpool,
    };

    private async Task<(List<FoundLine> Lines, bool HasMore)> AskAsync(
        Member node, SearchLines order, CancellationToken late)
    {
        var (part, error) = await fleet.AskAsync(node, order, late);
        lock (_gate)
        {
            var found = part is null ? null : fleet.TryReadLines(node, part, order.IsForward, labelSets);
            if (found is null) Missing.Add(error);
            else if (part!.Problem is { Length: > 0 }) Missing.Add($"node {fleet.GetName(node.Id)} {part.Problem}");
            return (found ?? [], part?.HasMore == true);
        }
    }
}
