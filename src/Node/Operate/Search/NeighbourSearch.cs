using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operate.Search;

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
    private readonly Lock _gate = new();

    /// <summary>Nodes that did not answer in full, and why.</summary>
    public SortedSet<string> Missing { get; } = new(StringComparer.Ordinal);

    /// <param name="matches">The matching lines, in the order of the search.</param>
    public async Task<NearestLines> FindAsync(IReadOnlyList<FoundLine> matches, CancellationToken late)
    {
        var lines = new NearestLines(SearchLimits.LinesMax, search.IsForward);
        var sources = matches.GroupBy(FleetSource.Of).ToList();
        var atOnce = new ParallelOptions { MaxDegreeOfParallelism = SearchLimits.NodesAtOnceMax };
        var requests = fleet.Answered.Values.Select(one => (one.Node, Sources: sources.FindAll(source =>
            source.Key.Node == one.Node.Id
            || (one.HasStore && fleet.FindOrigin(source.First(), one.Node) == source.Key.Node)))).ToList();
        await Parallel.ForEachAsync(
            requests.Where(one => one.Sources.Count > 0), atOnce,
            async (one, _) => await AskForNeighboursAsync(one.Node, one.Sources, lines, late));
        return lines;
    }

    private async Task AskForNeighboursAsync(
        Member node, List<IGrouping<FleetSource, FoundLine>> sources, NearestLines lines, CancellationToken late)
    {
        var order = new SearchLines
        {
            To = long.MaxValue, Limit = SearchLimits.LinesMax, IsForward = search.IsForward,
            SkipsSpool = search.SkipsSpool,
        };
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
