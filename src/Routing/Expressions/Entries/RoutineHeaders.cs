namespace Weir.Routing.Expressions.Entries;

/// <summary>Learns how the trace, debug and info lines of one source begin, such as <c>2026-01-31 08:00:00 INFO </c>.
/// Comparing a line with those beginnings is much cheaper than reading its header. Not thread-safe.</summary>
internal sealed class RoutineHeaders
{
    private const int ShapesMax = 4;
    private const int ShapeBytesMax = 96;

    /// <summary>A new line prefix is learned only once per this many lines that match no known prefix, because learning
    /// parses the header a second time.</summary>
    private const int MissesPerAttempt = 32;

    private readonly List<byte[]> _shapes = [];
    private int _misses;

    /// <returns>True only if the line begins an entry and its text states a level below warn. After false, the caller
    /// must parse the line to find out.</returns>
    public bool TryMatch(ReadOnlySpan<byte> line)
    {
        if (line is not [(>= (byte)'0' and <= (byte)'9') or (byte)'[', ..]) return false;
        foreach (var shape in _shapes)
            if (HasShape(line, shape)) return true;
        if (_misses++ % MissesPerAttempt == 0 && MeasureShape(line) is > 0 and var length)
        {
            if (_shapes.Count == ShapesMax) _shapes.RemoveAt(0);
            _shapes.Add(line[..length].ToArray());
        }

        return false;
    }

    /// <summary>Whether the line starts with a learned prefix (a shape). Any digit matches any other, except in the
    /// first byte, because seconds since the epoch must start with 1.</summary>
    private static bool HasShape(ReadOnlySpan<byte> line, byte[] shape)
    {
        if (line.Length < shape.Length || line[0] != shape[0]) return false;
        for (var at = shape.Length - 1; at > 0; at--)
        {
            if (line[at] != shape[at] && !(char.IsAsciiDigit((char)line[at]) && char.IsAsciiDigit((char)shape[at])))
                return false;
        }

        return true;
    }

    /// <returns>The length of a header that has a time, and ends with the level trace, debug or info and a space. 0 if
    /// the line has no such header, or if it must not be learned.</returns>
    private static int MeasureShape(ReadOnlySpan<byte> line)
    {
        var header = new LineHeader(line);
        var space = header.Message.IndexOf((byte)' ');
        if (!header.HasTime || header.Level is not (LineLevel.Trace or LineLevel.Debug or LineLevel.Info) || space < 0)
            return 0;
        var word = header.Message[..space];
        var isBracketed = word is [(byte)'[', .., (byte)']'];
        var name = LevelNames.Find(isBracketed ? word[1..^1] : word);
        var isStated = name.Level == header.Level && name.Spelling == LevelSpelling.Any
            && (isBracketed || LevelNames.IsInCapitals(word));
        var shape = line[..(line.Length - header.Message.Length + space + 1)];
        // Do not learn a header that has " - ", a key=value pair, a brace, an escape or a line break, because the rest
        // of the line could then change the level.
        var isSelfContained = shape.IndexOf(" - "u8) < 0 && shape.IndexOfAny("={\n"u8) < 0
            && !PlainText.MayDiffer(shape) && shape.Length <= ShapeBytesMax;
        return isStated && isSelfContained ? shape.Length : 0;
    }
}
