using System.Text;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Entries;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>Recognizes lines that certainly begin an entry, even if reading started in the middle of the log.</summary>
internal struct EntryBoundaries
{
    /// <summary>After this many consecutive lines that look like first lines, the reader cannot be inside a stack
    /// trace.</summary>
    private const int FirstLinesMin = 8;

    private EntryJoiner _joiner;
    private int _firstLines;
    private long? _timestamp;

    /// <summary>Takes the next line of one source.</summary>
    /// <returns>True if no entry has both a line before this timestamp and a line at or after it.</returns>
    public bool Add(long timestamp, ReadOnlySpan<byte> line)
    {
        var isNewInstant = timestamp != _timestamp;
        _timestamp = timestamp;
        if (_joiner.Add(line, timestamp))
        {
            _firstLines = 0;
            return false;
        }

        if (!line.IsEmpty) _firstLines++;
        return isNewInstant && (EntryJoiner.BeginsEntry(line) || (!line.IsEmpty && _firstLines >= FirstLinesMin));
    }
}

/// <summary>Tracks a time range (window) around each of some given lines of one source. The rest of a line's multi-line
/// entry can only lie in that window. Each boundary between entries that is found narrows the windows, in whichever
/// order the blocks are read. Not thread-safe.</summary>
internal sealed class EntryWindows
{
    /// <summary>How far an entry may extend on each side of a line, ns.</summary>
    public const long ReachMax = 30 * UnixNanoseconds.PerSecond;

    private readonly long[] _times;

    // The inclusive start and end of each time range. A range includes the first line of the next entry, which shows
    // the requester that the entry is complete.
    private readonly long[] _starts;
    private readonly long[] _ends;

    /// <param name="timestamps">The timestamps of the given lines; at least one.</param>
    public EntryWindows(IEnumerable<long> timestamps)
    {
        _times = [.. timestamps.Select(time => Math.Clamp(time, 0, long.MaxValue - ReachMax - 1)).Distinct().Order()];
        _starts = [.. _times.Select(time => Math.Max(0, time - ReachMax))];
        _ends = [.. _times.Select(time => time + ReachMax)];
    }

    /// <summary>The inclusive start of the first window.</summary>
    public long From => _starts[0];

    /// <summary>The exclusive end of the last window.</summary>
    public long To => _ends[^1] + 1;

    public bool Overlaps(long oldest, long newest)
    {
        var next = FindNext(oldest);
        return (next < _times.Length && _starts[next] <= newest) || (next > 0 && _ends[next - 1] >= oldest);
    }

    /// <returns>The time between a block and the nearest line; 0 if the block spans one.</returns>
    public long GetDistance(long oldest, long newest)
    {
        var next = FindNext(oldest);
        return Math.Min(
            next < _times.Length ? Math.Max(0, _times[next] - newest) : long.MaxValue,
            next > 0 ? oldest - _times[next - 1] : long.MaxValue);
    }

    /// <param name="boundary">A timestamp that <see cref="EntryBoundaries"/> has accepted.</param>
    public void Narrow(long boundary)
    {
        var next = FindNext(boundary);
        if (next < _times.Length) _starts[next] = Math.Max(_starts[next], boundary);
        if (next > 0) _ends[next - 1] = Math.Min(_ends[next - 1], boundary);
    }

    /// <param name="lines">Consecutive lines of the source, oldest first.</param>
    /// <returns>The boundaries among them.</returns>
    public List<long> Narrow(IEnumerable<FoundLine> lines)
    {
        var (boundaries, found) = (default(EntryBoundaries), new List<long>());
        foreach (var line in lines)
            if (boundaries.Add(line.Timestamp, Encoding.UTF8.GetBytes(line.Text))) found.Add(line.Timestamp);
        foreach (var boundary in found) Narrow(boundary);
        return found;
    }

    /// <returns>The index of the first line at or after a time.</returns>
    private int FindNext(long time)
    {
        var index = Array.BinarySearch(_times, time);
        return index < 0 ? ~index : index;
    }
}
