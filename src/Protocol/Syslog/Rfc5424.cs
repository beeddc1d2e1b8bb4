using Weir.Protocol.Time;

namespace Weir.Protocol.Syslog;

/// <summary>Reads messages of RFC 5424; allocates nothing.</summary>
/// <remarks>More lenient than the RFC where that loses nothing: fields may be longer than the RFC allows.</remarks>
public static class Rfc5424
{
    private const int VersionDigitsMax = 3;

    /// <param name="source">One message without its framing.</param>
    /// <param name="fault">The error message, or "". It is also set, although the result is true, if a valid header is
    /// not followed by valid structured data. The text then has everything after the header.</param>
    /// <param name="hasStructuredData">False if the text comes in place of the structured data, as in Heroku's
    /// messages.</param>
    /// <returns>False if the header is malformed.</returns>
    public static bool TryParse(
        ReadOnlySpan<byte> source, out SyslogMessage message, out string fault, bool hasStructuredData = true)
    {
        message = default;
        var at = SyslogMessage.ReadPriority(source, out var priority);
        if (at == 0) return Fail("no priority <0> to <191> at the start", out fault);
        message.Priority = priority;
        var rest = source[at..];
        if (!IsVersion(Field(ref rest))) return Fail("no version after the priority", out fault);
        if (!TryReadTimestamp(Field(ref rest), ref message))
            return Fail("the timestamp is no RFC 3339 time", out fault);
        var head = rest;
        message.Hostname = ValueOf(Field(ref rest));
        message.AppName = ValueOf(Field(ref rest));
        message.ProcessId = ValueOf(Field(ref rest));
        message.MessageId = ValueOf(Field(ref rest));
        // Reject control characters in the header fields, which become labels. A line break there means that the
        // message was truncated.
        if (head[..^rest.Length].ContainsAnyInRange((byte)0, (byte)(' ' - 1)))
            return Fail("a control character in its head", out fault);
        if (!hasStructuredData)
        {
            message.Text = rest;
            fault = "";
            return true;
        }

        fault = ReadBody(rest, ref message);
        // If the sender has left out header fields, the first words of its text were read as those.
        if (fault.Length > 0) message.Text = IsHeaderComplete(message, rest) ? rest : source;
        return true;
    }

    private static ReadOnlySpan<byte> ByteOrderMark => [0xef, 0xbb, 0xbf];

    /// <summary>Reads the structured data and the text. The valid elements before a malformed one are kept.</summary>
    /// <returns>The error message, or "" on success.</returns>
    private static string ReadBody(ReadOnlySpan<byte> body, scoped ref SyslogMessage message)
    {
        if (body.IsEmpty) return "it ends before the structured data";
        var length = body[0] == '-' ? 1 : StructuredDataReader.LengthOf(body);
        if (body[0] != '-') message.StructuredData = body[..length];
        var text = body[length..];
        if (length == 0 || text.StartsWith("["u8)) return "malformed structured data";
        if (!text.IsEmpty && text[0] != ' ') return "no space after the structured data";
        if (!text.IsEmpty) text = text[1..];
        message.Text = text.StartsWith(ByteOrderMark) ? text[ByteOrderMark.Length..] : text;
        return "";
    }

    /// <summary>Whether the last two header fields are evidently a process id and a message id, and not words.
    /// </summary>
    private static bool IsHeaderComplete(scoped in SyslogMessage message, scoped ReadOnlySpan<byte> body)
    {
        if (body.IsEmpty) return false;
        var isNumberOrNil = !message.ProcessId.ContainsAnyExceptInRange((byte)'0', (byte)'9');
        return body[0] == '[' || message.MessageId.IsEmpty || isNumberOrNil;
    }

    /// <summary>Returns the text up to the next space, and skips that space.</summary>
    private static ReadOnlySpan<byte> Field(scoped ref ReadOnlySpan<byte> rest)
    {
        var end = rest.IndexOf((byte)' ');
        var field = end < 0 ? rest : rest[..end];
        rest = end < 0 ? default : rest[(end + 1)..];
        return field;
    }

    private static ReadOnlySpan<byte> ValueOf(ReadOnlySpan<byte> field) => field is [(byte)'-'] ? default : field;

    private static bool IsVersion(ReadOnlySpan<byte> field) =>
        field.Length is > 0 and <= VersionDigitsMax && field[0] != '0'
        && !field.ContainsAnyExceptInRange((byte)'0', (byte)'9');

    private static bool TryReadTimestamp(ReadOnlySpan<byte> field, scoped ref SyslogMessage message)
    {
        if (field is [(byte)'-']) return true;
        if (!Rfc3339.TryParse(field, out var timestamp)) return false;
        message.Timestamp = timestamp;
        message.HasTimestamp = true;
        return true;
    }

    private static bool Fail(string what, out string fault)
    {
        fault = what;
        return false;
    }
}
