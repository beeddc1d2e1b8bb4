namespace Weir.Routing.Expressions.Entries;

/// <summary>Finds an application's line inside the text that a transport puts around it.</summary>
internal static class Envelopes
{
    /// <summary>The header fields of RFC 5424: version, time, host, application, process and message id.</summary>
    private const int SyslogFields = 6;

    /// <summary>Removes a byte order mark, and the carriage returns with which progress bars start a line.</summary>
    public static ReadOnlySpan<byte> TrimStart(ReadOnlySpan<byte> line)
    {
        if (line is not [0xEF or (byte)'\r', ..]) return line;
        return (line.StartsWith("\uFEFF"u8) ? line[3..] : line).TrimStart((byte)'\r');
    }

    /// <returns>The text after syslog's priority, and after the header of RFC 5424. Empty without a priority.</returns>
    public static ReadOnlySpan<byte> OpenSyslog(ReadOnlySpan<byte> line)
    {
        var end = line is [(byte)'<', ..] ? line.IndexOf((byte)'>') : -1;
        if (end < 2 || !Timestamps.IsDigits(line[1..end])) return default;
        var rest = line[(end + 1)..];
        if (!rest.StartsWith("1 "u8)) return rest;
        for (var field = 0; field < SyslogFields; field++) rest = rest[(rest.IndexOf((byte)' ') + 1)..];
        if (rest is [(byte)'-', ..]) rest = rest[1..];
        while (rest is [(byte)'[', ..]) rest = rest[RecordReader.SkipNested(rest, 0)..];
        return TrimStart(rest is [(byte)' ', ..] ? rest[1..] : rest);
    }

    /// <summary>Returns a worker's own output from a line of php-fpm, which wraps all such output in a notice or a
    /// warning.</summary>
    /// <param name="text">The line, starting at php-fpm's level.</param>
    /// <returns>Empty for any other text.</returns>
    public static ReadOnlySpan<byte> OpenPhpFpm(ReadOnlySpan<byte> text)
    {
        var notice = "NOTICE: PHP message: "u8;
        if (text.StartsWith(notice)) return text[notice.Length..];
        if (!text.StartsWith("WARNING: [pool "u8) || text.IndexOf(" said into std"u8) < 0) return default;
        var said = text[(text.IndexOf((byte)'"') + 1)..].TrimEnd((byte)'"');
        return said.StartsWith(notice) ? said[notice.Length..] : said;
    }
}
