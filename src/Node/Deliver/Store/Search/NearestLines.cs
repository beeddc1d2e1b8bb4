using Weir.Protocol.Batches;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>Keeps the newest, or oldest, of the lines added to it, without duplicates. Not thread-safe.</summary>
/// <remarks>As in Loki, lines with the same stream, time and text count as one.</remarks>
internal sealed class NearestLines(int limit, bool isForward)
{
    /// <summary>The size limit of one line, in bytes. The rest is cut off.</summary>
    public const int LineBytesMax = 64 << 10;

    /// <summary>The limit on the worst-case JSON size of all lines, so that they fit into one message between
    /// nodes.</summary>
    public const int BytesMax = 6 << 20;

    // The JSON overhead of a line (field names, time and node), and of a label.
    private const int LineCost = 320;
    private const int LabelCost = 16;

    private readonly Dictionary<(long, LabelSet, string), Kept> _known = [];
    private readonly SortedSet<Kept> _kept = new(Comparer<Kept>.Create((one, other) => one.Rank.CompareTo(other.Rank)));
    private readonly int _sign = isForward ? 1 : -1;
    private long _edge = long.MaxValue; // the last wanted time in the search's direction, negated for a backward search
    private long _arrivals;
    private long _bytes;

    public bool IsForward => isForward;

    /// <summary>There may be more lines beyond the last one.</summary>
    public bool IsFull => _edge != long.MaxValue;

    /// <summary>The timestamp at which the kept lines end. Valid only while <see cref="IsFull"/> is true.</summary>
    public long Edge => _sign * _edge;

    /// <summary>The lines in the search's direction: oldest first if it is forward, and otherwise newest
    /// first.</summary>
    public IEnumerable<FoundLine> Lines => _kept.Select(kept => kept.Line);

    /// <summary>Whether a line between these times could still be kept.</summary>
    public bool Wants(long oldest, long newest) => (isForward ? oldest : -newest) <= _edge;

    public void Add(FoundLine line)
    {
        if (!Wants(line.Timestamp, line.Timestamp)) return;
        if (_known.TryGetValue(KeyOf(line), out var same))
        {
            if (Weigh(line.Origin) <= Weigh(same.Line.Origin)) return;
            Remove(same);
        }

        var rank = (_sign * line.Timestamp, _sign * line.Origin.Block, _sign * line.Index, _arrivals++);
        var kept = _known[KeyOf(line)] = new Kept(line, rank, CostOf(line));
        _kept.Add(kept);
        _bytes += kept.Bytes;
        var isFull = _kept.Count >= limit || _bytes > BytesMax;
        while (_kept.Count > limit || (_bytes > BytesMax && _kept.Count > 1)) Remove(_kept.Max!);
        if (isFull) _edge = _kept.Max!.Rank.Time;
    }

    /// <summary>Drops the lines beyond this time in the search's direction, and accepts no further ones. Call it if one
    /// contributor, such as a node, has returned lines only up to this time. Lines from other contributors would
    /// otherwise hide that gap.</summary>
    public void EndAt(long timestamp)
    {
        _edge = Math.Min(_edge, _sign * timestamp);
        while (_kept.Max is { } last && last.Rank.Time > _edge) Remove(last);
    }

    private void Remove(Kept kept)
    {
        _kept.Remove(kept);
        _known.Remove(KeyOf(kept.Line));
        _bytes -= kept.Bytes;
    }

    private static (long, LabelSet, string) KeyOf(FoundLine line) => (line.Timestamp, line.Stream, line.Text);

    private static int Weigh(in LineOrigin origin) => 2 * (int)origin.State + (origin.IsSecondHand ? 0 : 1);

    /// <summary>Returns the worst-case size of a line in a response, in bytes.</summary>
    public static int CostOf(FoundLine line)
    {
        var bytes = LineCost + CostOf(line.Text);
        foreach (var (name, value) in line.Stream.Labels) bytes += LabelCost + CostOf(name) + CostOf(value);
        foreach (var (name, value) in line.Fields) bytes += LabelCost + CostOf(name) + CostOf(value);
        return bytes;
    }

    /// <summary>Returns the worst-case size of a text in JSON, where a character takes up to six bytes.</summary>
    private static int CostOf(string text) => text.AsSpan().ContainsAnyExceptInRange(' ', '~')
        ? text.Sum(unit => unit is < ' ' or > '~' or '"' or '\\' ? 6 : 1)
        : text.Length + text.AsSpan().Count('"') + text.AsSpan().Count('\\');

    private sealed record Kept(FoundLine Line, (long Time, long Block, int Index, long Arrival) Rank, int Bytes);
}
