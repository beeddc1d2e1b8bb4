using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>A number of lines, and the hash of their timestamps.</summary>
internal readonly record struct LineSum(long Lines, long Hash)
{
    public LineSum Add(long lines, long hash) => new(Lines + lines, StreamCount.Add(Hash, hash));
}

/// <summary>One node's count of one stream and hour.</summary>
/// <param name="EdgesSince">See <see cref="StreamCounts.EdgesSince"/>.</param>
internal sealed record NodeHour(string Node, string Tenant, string Labels, CountedHour Count, long EdgesSince)
{
    /// <summary>The node's summary of the stream's newest entries; empty if it reported none, or one with more entries
    /// than the count.</summary>
    public StreamEdge Edge => Count.Edge?.Entries <= Count.Entries ? Count.Edge.Value : default;

    /// <summary>An upper bound for the timestamps of the counted lines that <see cref="Edge"/> does not cover; 0 if it
    /// covers all.</summary>
    public long UntrackedUntil
    {
        get
        {
            if (Edge.Entries == Count.Entries) return 0;
            var isDatedAhead = EdgesSince <= Count.Hour * StreamCount.HourNanoseconds;
            return isDatedAhead ? long.MaxValue : EdgesSince;
        }
    }
}

/// <summary>Lines that the nodes have added to a stream and hour since the audit counted it.</summary>
/// <param name="InWindow">At most this many have timestamps up to <see cref="SentHour.Newest"/>.</param>
/// <param name="InHead">At most this many have timestamps up to <see cref="SentHour.HeadEnd"/>.</param>
internal readonly record struct Growth(long Lines, long InWindow, long InHead);

/// <summary>The combined counts of all nodes for one stream and hour, at one moment. Immutable.</summary>
/// <remarks>More lines can reach the endpoint while the audit runs. If one node sends the stream in order, they sort
/// after the counted lines. Otherwise they mix with the newest counted lines, and only the older ones, called the head,
/// can be compared. Time is divided into ten-second slots, and the head is all counted lines before the slot of the
/// newest one.</remarks>
internal sealed class SentHour
{
    private readonly Dictionary<(string Node, string Tenant, string Labels), NodeHour> _nodes;

    public SentHour(int hour, IEnumerable<NodeHour> nodes)
    {
        Hour = hour;
        _nodes = nodes.ToDictionary(node => (node.Node, node.Tenant, node.Labels));
        foreach (var node in _nodes.Values)
        {
            All = All.Add(node.Count.Entries, node.Count.Hash);
            Late = LateDelivery.Merge(Late, node.Count.Late);
            NewestKnown = Math.Max(NewestKnown, node.Edge.Newest);
        }

        var untrackedUntil = _nodes.Values.Max(node => node.UntrackedUntil);
        Newest = Math.Min(Math.Max(NewestKnown, untrackedUntil), End);
        HeadEnd = StreamEdge.GetSlotStart(Newest);
        if (untrackedUntil > HeadEnd) return;
        Head = _nodes.Values.Select(node => node.Edge).Where(edge => edge.Newest > HeadEnd)
            .Aggregate(All, (sum, edge) => sum.Add(-edge.TailEntries, -edge.TailHash));
    }

    public int Hour { get; }

    /// <summary>The start of the hour in Unix nanoseconds, exclusive.</summary>
    public long Start => Hour * StreamCount.HourNanoseconds;

    public long End => Start + StreamCount.HourNanoseconds;

    public LineSum All { get; }

    public LateDelivery? Late { get; }

    /// <summary>An upper bound for the timestamps of the counted lines.</summary>
    public long Newest { get; }

    /// <summary>The timestamp of one of the newest lines; 0 if none is known.</summary>
    public long NewestKnown { get; }

    public long HeadEnd { get; }

    /// <summary>The lines up to <see cref="HeadEnd"/>; null if a node's counts do not allow computing them.</summary>
    public LineSum? Head { get; }

    public Growth MeasureGrowth(SentHour? later)
    {
        var growth = default(Growth);
        if (later is null) return growth;
        foreach (var after in later._nodes.Values)
        {
            var before = _nodes.GetValueOrDefault((after.Node, after.Tenant, after.Labels));
            var lines = Math.Max(after.Count.Entries - (before?.Count.Entries ?? 0), 0);
            var edge = before?.Edge ?? default;
            growth = new Growth(
                growth.Lines + lines,
                growth.InWindow + CountUpTo(Newest, lines, edge, after.Edge),
                growth.InHead + CountUpTo(HeadEnd, lines, edge, after.Edge));
        }

        return growth;
    }

    /// <returns>The most of a node's new lines that can have timestamps up to <paramref name="cut"/>.</returns>
    private static long CountUpTo(long cut, long lines, in StreamEdge before, in StreamEdge after)
    {
        // the node has restarted, or reports no timestamp ranges
        if (after.Entries - before.Entries != lines) return lines;
        if (after.Oldest > cut) return 0;
        return before.Newest >= cut ? after.Unordered - before.Unordered : lines;
    }
}
