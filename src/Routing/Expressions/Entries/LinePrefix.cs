using System.Buffers;
using System.IO.Hashing;

namespace Weir.Routing.Expressions.Entries;

/// <summary>The prefix that can precede every line of a stack trace: syslog's time, host, program and pid, and the
/// request id that Rails writes.</summary>
internal readonly ref struct LinePrefix
{
    /// <summary>The length of a date such as <c>Jan 31 </c>, with its trailing space.</summary>
    private const int DayBytes = 7;

    private const int RequestIdBytesMin = 16;

    private static readonly SearchValues<byte> IdBytes = SearchValues.Create("0123456789abcdef-"u8);

    /// <param name="line">One line, without colours.</param>
    public LinePrefix(ReadOnlySpan<byte> line)
    {
        Text = ReadSyslog(line, out var process);
        Process = Hash(process);
        var request = TakeRequestId(Text);
        Request = Hash(request);
        if (!request.IsEmpty) Text = SkipSpace(Text[(request.Length + 2)..]);
    }

    /// <summary>The line after the prefix, with its indentation.</summary>
    public ReadOnlySpan<byte> Text { get; }

    /// <summary>A hash of the host, program and pid; 0 if there are none.</summary>
    public ulong Process { get; }

    /// <summary>A hash of the request's id; 0 if there is none.</summary>
    public ulong Request { get; }

    public bool IsFound => (Process | Request) != 0;

    /// <summary>Returns the hash of the request id in an entry's first line, where Ruby's logger puts its header before
    /// the id.</summary>
    public ulong FindRequest()
    {
        // That header begins with the level's letter and a comma: "E, [TIME #PID] ERROR -- : [ID]".
        var isRubyLogger = Text is [_, (byte)',', ..];
        if (!isRubyLogger) return Request;
        var headerEnd = Text.IndexOf(": ["u8);
        return headerEnd < 0 ? Request : Hash(TakeRequestId(Text[(headerEnd + 2)..]));
    }

    private static ulong Hash(ReadOnlySpan<byte> text) => text.IsEmpty ? 0 : XxHash3.HashToUInt64(text);

    /// <returns>The line itself if it has no such prefix.</returns>
    private static ReadOnlySpan<byte> ReadSyslog(ReadOnlySpan<byte> line, out ReadOnlySpan<byte> process)
    {
        process = default;
        var rest = line is [(byte)'<', ..] ? line[(line.IndexOf((byte)'>') + 1)..] : line;
        var hasPriority = rest.Length < line.Length;
        if (hasPriority && rest.StartsWith("1 "u8))
        {
            // RFC 5424: "<PRI>1 TIME HOST PROGRAM PID ...".
            var fromSender = SkipWord(rest[2..]);
            var afterPid = SkipWord(SkipWord(SkipWord(fromSender)));
            process = fromSender[..^afterPid.Length];
            return Envelopes.OpenSyslog(line);
        }

        if (rest.Length < "Jan 31 08:00:00 a[1]:".Length) return line;
        var isIso = rest[4] == '-' && rest[10] == 'T' && Timestamps.StartsWithClock(rest[11..]);
        var isBsd = rest[3] == ' ' && Timestamps.StartsWithClock(rest[DayBytes..]) && Timestamps.IsDateWord(rest[..3]);
        if (!isIso && !isBsd) return line;

        // Both formats continue with "HOST PROGRAM[PID]: TEXT".
        var fromHost = SkipWord(rest[DayBytes..]);
        var fromTag = SkipWord(fromHost);
        var text = SkipWord(fromTag);
        var tag = fromTag[..^text.Length].TrimEnd((byte)' ');
        var hasPid = tag is [not (byte)'[', .., >= (byte)'0' and <= (byte)'9', (byte)']', (byte)':'];
        if (!hasPid) return line;

        // A level in the host's place means that this is the application's own header.
        var host = fromHost[..^fromTag.Length].Trim("[]: "u8);
        if (LevelNames.Find(host).Level != LineLevel.Unknown) return line;
        process = fromHost[..^text.Length].TrimEnd((byte)' ');
        return text;
    }

    private static ReadOnlySpan<byte> TakeRequestId(ReadOnlySpan<byte> text)
    {
        if (text is not [(byte)'[', ..]) return default;
        var length = text[1..].IndexOfAnyExcept(IdBytes);
        var isId = length >= RequestIdBytesMin && text[length + 1] == ']';
        return isId ? text.Slice(1, length) : default;
    }

    private static ReadOnlySpan<byte> SkipSpace(ReadOnlySpan<byte> text) => text is [(byte)' ', ..] ? text[1..] : text;

    private static ReadOnlySpan<byte> SkipWord(ReadOnlySpan<byte> text)
    {
        var space = text.IndexOf((byte)' ');
        return space < 0 ? default : text[(space + 1)..];
    }
}
