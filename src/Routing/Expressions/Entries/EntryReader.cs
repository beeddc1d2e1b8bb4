using Weir.Protocol.Time;

namespace Weir.Routing.Expressions.Entries;

/// <summary>Finds the entries and levels in the stored lines of one source, oldest first. A pause ends an entry, as
/// a timeout does when lines are joined for sending. <c>default</c> is the start.</summary>
internal struct EntryReader
{
    /// <summary>The longest pause between two lines of an entry, ns.</summary>
    public const long PauseMax = 5 * UnixNanoseconds.PerSecond;

    private EntryLevels _levels;
    private long _timestamp;

    /// <summary>The last line continued an entry.</summary>
    public readonly bool Continues => _levels.Continues;

    /// <inheritdoc cref="EntryJoiner.IsOpen"/>
    public readonly bool IsOpen => _levels.IsOpen;

    /// <summary>The level of the current entry, which is that of its first line. If it is below warn, a later line with
    /// a higher level raises it. A later line never lowers it, because a level label that a regular expression took
    /// from a stack frame must not hide an error.</summary>
    public LineLevel EntryLevel { get; private set; }

    /// <summary>Whether the line is a complete entry by itself, whatever lines precede and follow it.</summary>
    public static bool IsWholeEntry(ReadOnlySpan<byte> line)
    {
        var joiner = default(EntryJoiner);
        joiner.Add(line);
        return !joiner.IsOpen && EntryJoiner.BeginsEntry(line);
    }

    /// <summary>Whether the line would continue an entry whose first line is an error message.</summary>
    public static bool MayContinueError(ReadOnlySpan<byte> line)
    {
        var joiner = default(EntryJoiner);
        joiner.Add("2000-01-01 00:00:00 ERROR failed"u8);
        return joiner.Add(line);
    }

    /// <returns>The level of the line itself.</returns>
    public LineLevel Read(long timestamp, LineLevel? ofStream, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line)
    {
        if (timestamp - _timestamp is > PauseMax or < -PauseMax) _levels = default;
        _timestamp = timestamp;
        var level = _levels.Next(ofStream, metadata, line, timestamp);
        if (!Continues || (EntryLevel < LineLevel.Warn && level > EntryLevel)) EntryLevel = level;
        return level;
    }
}
