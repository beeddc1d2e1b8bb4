namespace Weir.Routing.Expressions.Entries;

/// <summary>The lines of loggers that print a stack trace differently from their runtime.</summary>
internal static class LoggerLayouts
{
    public static ReadOnlySpan<byte> TracebackHeading => "Traceback (most recent call last)"u8;

    /// <summary>Whether the line opens the box that Rich draws around a traceback. structlog and Typer use Rich
    /// too.</summary>
    public static bool OpensBox(ReadOnlySpan<byte> line) =>
        line.StartsWith("╭"u8) && line.IndexOf(TracebackHeading) > 0;

    public static bool IsInBox(ReadOnlySpan<byte> line) => line.StartsWith("│"u8) || ClosesBox(line);

    public static bool ClosesBox(ReadOnlySpan<byte> line) => line.StartsWith("╰"u8);

    /// <summary>Whether the line is a frame with Loguru's mark for the frame that caught the exception.</summary>
    public static bool IsMarkedFrame(ReadOnlySpan<byte> line) => line.StartsWith("> File \""u8);

    public static bool IsRuby(ReadOnlySpan<byte> line) =>
        line is [_, (byte)',', (byte)' ', (byte)'[', ..] || IsSinatraError(line);

    /// <summary>Whether the line is Sinatra's report of an exception, which states no level: <c>2026-01-31 08:00:00 -
    /// KeyError - key not found:</c>.</summary>
    public static bool IsSinatraError(ReadOnlySpan<byte> line)
    {
        const int dateBytes = 11, timeBytes = 19;
        if (line.Length < timeBytes || !line[timeBytes..].StartsWith(" - "u8)) return false;
        var text = line[(timeBytes + 3)..];
        var name = StackTraces.TakeName(text);
        var isException = name.EndsWith("Error"u8) || (name.Contains((byte)':') && line[^1] == ':');
        return isException && text[name.Length..].StartsWith(" - "u8) && Timestamps.StartsWithClock(line[dateBytes..]);
    }
}
