using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>Recognizes the lines that continue a stack trace, among lines that arrive grouped by stream. Parses only
/// the lines that can belong to a trace. Not thread-safe.</summary>
internal sealed class TracePieces
{
    private EntryJoiner _joiner;
    private LabelSet? _stream;

    /// <summary>The level of the last line's entry. A trace without its first line counts as an error.</summary>
    public LineLevel EntryLevel { get; private set; }

    /// <returns>Whether the line is a piece of a trace, and not the first line of its entry.</returns>
    public bool Add(LabelSet stream, LineLevel level, ReadOnlySpan<byte> line)
    {
        var isFollowed = _joiner.IsOpen && ReferenceEquals(stream, _stream)
            && (_joiner.IsInTrace || EntryLevel >= LineLevel.Warn);
        if (!isFollowed && _joiner.IsOpen) _joiner = default;
        _stream = stream;
        var mayBegin = level >= LineLevel.Warn ? line is not [(byte)'{', ..] : line is [<= (byte)' ', ..];
        if ((isFollowed || mayBegin) && _joiner.Add(line))
        {
            if (level > EntryLevel) EntryLevel = level;
            return _joiner.IsInTrace;
        }

        var isOrphan = _joiner.IsInTrace && level == LineLevel.Unknown && !line.Contains((byte)'\n');
        EntryLevel = isOrphan ? LineLevel.Error : level;
        return isOrphan;
    }
}
