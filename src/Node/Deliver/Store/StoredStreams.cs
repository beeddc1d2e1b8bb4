using Weir.Node.Deliver.Store.Parts;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store;

/// <summary>Lists the streams of a period. Times are ns since the epoch. Thread-safe.</summary>
internal sealed class StoredStreams(LogStore store)
{
    /// <summary>Lists at least one stream of each service that has parts from the given time on. It reads no
    /// block.</summary>
    /// <returns>The streams, and whether the list is complete. It may be incomplete if there are more services than the
    /// store keeps in memory.</returns>
    public (List<StreamRow> Streams, bool IsComplete) SampleServices(long from)
    {
        // Read the unmerged pushes before the blocks, so that a merge in between hides no stream.
        var segments = store.List(null, from, long.MaxValue).OfType<HeadSegment>();
        var streams = segments.SelectMany(segment => store.Catalog.ReadLabels(segment).Streams).ToHashSet();
        var known = store.Catalog.ListStreams();
        streams.UnionWith(known.OfBlocks.Where(stream => stream.Newest >= from).Select(stream => stream.Row));
        return ([.. streams], known.ServicesMissingUntil < from);
    }

    /// <summary>Lists each of a tenant's streams that has a line in a period, in no order.</summary>
    /// <param name="warn">Gets a warning at the end if streams can be missing because of damage.</param>
    /// <exception cref="IOException">The disk failed.</exception>
    public IEnumerable<StreamRow> List(
        string tenant, long from = long.MinValue, long to = long.MaxValue, Action<string>? warn = null)
    {
        from = Math.Max(from, store.GetKeptFrom());
        using var selection = new PartSelection(store, tenant, from, to, LogFilter.All);
        var found = new HashSet<ulong>();
        var known = FindInMemory(tenant, from, to);
        foreach (var stream in known ?? [])
            if (found.Add(stream.Key)) yield return stream;

        var reader = selection.Reader;
        bool IsWithin(StorePart part) => part.Oldest >= from && part.Newest < to;
        foreach (var part in selection.Parts.OrderByDescending(IsWithin))
        {
            var isKnown = known is not null && part is StoreBlock && IsWithin(part);
            IEnumerable<StreamRow> streams = isKnown ? [] : reader.ReadLabels(part).Streams;
            if (!IsWithin(part) && streams.Any(stream => !found.Contains(stream.Key)))
                streams = ReadEdge(reader, part, from, to, found);
            reader.NoteDamage(part);
            foreach (var stream in streams)
                if (found.Add(stream.Key)) yield return stream;
        }

        if (selection.DescribeDamage(from, to) is { } damage) warn?.Invoke(damage);
    }

    private static List<StreamRow> ReadEdge(PartReader reader, StorePart part, long from, long to, HashSet<ulong> found)
    {
        var streams = new List<StreamRow>();
        var lines = new PushRequestReader(reader.ReadLines(part, stream => !found.Contains(stream.Key), from, to));
        for (var token = lines.Read(); token == PushToken.Stream;)
        {
            var stream = reader.GetStream(part.Tenant, lines.Labels);
            var hasLine = false;
            for (token = lines.Read(); token == PushToken.Entry; token = lines.Read())
                hasLine |= lines.Timestamp >= from && lines.Timestamp < to;
            if (hasLine) streams.Add(stream);
        }

        return streams;
    }

    /// <summary>Finds the streams of a period's blocks without reading them. That works for the usual period, which
    /// ends now.</summary>
    /// <returns>Null if the blocks have to be read.</returns>
    private List<StreamRow>? FindInMemory(string tenant, long from, long to)
    {
        var known = store.Catalog.ListStreams();
        var streams = Array.FindAll(known.OfBlocks, stream => stream.Row.Tenant == tenant);
        if (!known.IsCompleteFrom(from) || streams.Any(stream => stream.LatestStart >= to)) return null;
        return [.. streams.Where(stream => stream.LatestStart >= from).Select(stream => stream.Row)];
    }
}
