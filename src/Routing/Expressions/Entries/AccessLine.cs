namespace Weir.Routing.Expressions.Entries;

/// <summary>The request and status in a line of an access log.</summary>
internal readonly ref struct AccessLine
{
    /// <summary>A request without quotes is searched for in this many bytes at the start of a line.</summary>
    private const int BareBytesMax = 256;

    /// <param name="request">Starts with the method and the target.</param>
    public AccessLine(ReadOnlySpan<byte> request, ReadOnlySpan<byte> status)
    {
        var space = request.IndexOf((byte)' ');
        Method = space < 0 ? default : request[..space];
        Target = space < 0 ? default : TakeUntil(request[(space + 1)..].TrimStart(" \""u8), (byte)' ');
        StatusText = status;
    }

    public ReadOnlySpan<byte> Method { get; }

    /// <summary>The path with its query.</summary>
    public ReadOnlySpan<byte> Target { get; }

    public ReadOnlySpan<byte> Path => TakeUntil(Target, (byte)'?');

    /// <summary>The three digits of the HTTP status; empty if the line is not from an access log.</summary>
    public ReadOnlySpan<byte> StatusText { get; }

    public bool IsFound => !StatusText.IsEmpty;

    /// <summary>The HTTP status; 0 if the line is not from an access log.</summary>
    public int Status => ReadStatus(StatusText);

    /// <summary>Reads the common and combined formats after any prefix: <c>[time] "request" status</c>.</summary>
    /// <remarks>Servers escape the quotes that a client sends, so a client cannot forge the status.</remarks>
    public static AccessLine ReadCommon(ReadOnlySpan<byte> line)
    {
        var end = line.IndexOf("] \""u8);
        var isAfterTime = end > 0 && line[end - 1] is (>= (byte)'0' and <= (byte)'9') or (byte)'Z';
        return isAfterTime ? ReadQuoted(line[(end + 3)..]) : default;
    }

    /// <summary>Reads other layouts: the status is after a request with or without quotes, or before it as HAProxy and
    /// Gin write it. Rails' last line of a request has only a status.</summary>
    public static AccessLine ReadOther(ReadOnlySpan<byte> line)
    {
        if (line.StartsWith("Completed "u8)) return new AccessLine(default, TakeStatus(line[10..]));
        var slash = line[..Math.Min(line.Length, BareBytesMax)].IndexOf(" /"u8);
        if (slash < 0) slash = line.IndexOf(" \"/"u8);
        if (slash < 0) return default;
        var before = line[..slash].TrimEnd((byte)' ');
        var start = before.LastIndexOfAnyExceptInRange((byte)'A', (byte)'Z') + 1;
        if (!IsMethod(before[start..])) return default;
        var isQuoted = start > 0 && line[start - 1] == '"';
        var after = isQuoted ? ReadQuoted(line[start..]).StatusText : FindAfterTarget(line[(slash + 1)..]);
        return new AccessLine(line[start..], after.IsEmpty ? FindBefore(line[..start]) : after);
    }

    /// <returns>0 unless the text is a number from 100 to 599.</returns>
    public static int ReadStatus(ReadOnlySpan<byte> text) =>
        text is [>= (byte)'1' and <= (byte)'5', >= (byte)'0' and <= (byte)'9', >= (byte)'0' and <= (byte)'9']
            ? (text[0] - '0') * 100 + (text[1] - '0') * 10 + (text[2] - '0')
            : 0;

    /// <param name="text">The line from just after the opening quote of the request.</param>
    private static AccessLine ReadQuoted(ReadOnlySpan<byte> text)
    {
        var end = RecordReader.FindQuote(text, 0);
        if (!text[end..].StartsWith("\" "u8)) return default;
        return new AccessLine(text[..end], TakeStatus(text[(end + 2)..]));
    }

    private static ReadOnlySpan<byte> FindAfterTarget(ReadOnlySpan<byte> text)
    {
        var rest = text[TakeUntil(text, (byte)' ').Length..].TrimStart((byte)' ');
        if (rest.StartsWith("HTTP/"u8)) rest = rest[TakeUntil(rest, (byte)' ').Length..];
        var status = TakeStatus(rest.TrimStart(" ->"u8));
        var unit = rest.TrimStart(" ->"u8)[status.Length..];
        return unit.StartsWith(" ms"u8) || unit.StartsWith(" bytes"u8) ? default : status;
    }

    /// <summary>Finds a status that precedes the request. Gin writes <c>| 200 |</c>, and HAProxy writes it after its
    /// timers: <c>0/0/1/2/3 200</c>.</summary>
    private static ReadOnlySpan<byte> FindBefore(ReadOnlySpan<byte> text)
    {
        ReadOnlySpan<byte> previous = default;
        foreach (var range in text.Split((byte)' '))
        {
            var word = text[range];
            if (ReadStatus(word) != 0 && (previous.SequenceEqual("|"u8) || previous.Count((byte)'/') == 4)) return word;
            previous = word;
        }

        return default;
    }

    private static ReadOnlySpan<byte> TakeStatus(ReadOnlySpan<byte> text)
    {
        var word = TakeUntil(text, (byte)' ');
        return ReadStatus(word) != 0 ? word : default;
    }

    private static bool IsMethod(ReadOnlySpan<byte> word) =>
        word.SequenceEqual("GET"u8) || word.SequenceEqual("POST"u8) || word.SequenceEqual("PUT"u8)
        || word.SequenceEqual("DELETE"u8) || word.SequenceEqual("PATCH"u8) || word.SequenceEqual("HEAD"u8)
        || word.SequenceEqual("OPTIONS"u8);

    private static ReadOnlySpan<byte> TakeUntil(ReadOnlySpan<byte> text, byte end)
    {
        var length = text.IndexOf(end);
        return length < 0 ? text : text[..length];
    }
}
