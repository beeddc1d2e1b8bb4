using System.Buffers;

namespace Weir.Protocol.Syslog;

/// <summary>The fields that Cisco devices may add to an RFC 3164 header. Each enabled field is parsed if it is
/// present.</summary>
[Flags]
public enum CiscoParts
{
    None = 0,

    /// <summary>A counter such as <c>237: </c> after the priority.</summary>
    MessageCounter = 1,

    /// <summary>A host name such as <c>router1: </c> before the time.</summary>
    Hostname = 2,

    /// <summary>A sequence number such as <c>000485: </c> before the time.</summary>
    Sequence = 4,

    /// <summary>Fractions of a second, as in <c>19:46:03.295</c>.</summary>
    SecondFractions = 8,

    All = MessageCounter | Hostname | Sequence | SecondFractions,
}

/// <summary>Parses RFC 3164 messages and their common variants, without allocating.</summary>
/// <remarks>Only the priority is required. Anything that cannot be recognized stays in the text (section
/// 4.3.2).</remarks>
public static class Rfc3164
{
    /// <summary>The maximum number of Cisco fields before the time: counter, sequence number and host name.</summary>
    private const int CiscoPartsMax = 3;

    /// <summary>The maximum length of a tag, as in Promtail.</summary>
    private const int TagBytesMax = 48;

    /// <summary>The number of colons in a MAC address. An IPv6 address has more, unless it contains
    /// <c>::</c>.</summary>
    private const int MacColons = 5;

    private static readonly SearchValues<byte> OfTags =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./%@()"u8);

    private static readonly SearchValues<byte> OfAddresses = SearchValues.Create("0123456789abcdefABCDEF:."u8);

    /// <param name="source">One message without its framing.</param>
    /// <param name="now">The current time in nanoseconds since the epoch. A timestamp without a year is read as UTC, in
    /// the year that puts it nearest to this time.</param>
    /// <param name="fault">The error message, or "". It is also set, although the result is true, if the message has a
    /// header that cannot be parsed. Everything after the priority is then the text.</param>
    /// <returns>False if the message has no priority.</returns>
    public static bool TryParse(
        ReadOnlySpan<byte> source, long now, CiscoParts cisco, out SyslogMessage message, out string fault)
    {
        message = default;
        var at = SyslogMessage.ReadPriority(source, out var priority);
        fault = at > 0 ? "" : "no priority <0> to <191> at the start";
        if (at == 0) return false;
        SyslogMessage read = default;
        read.Priority = priority;
        var rest = source[at..];
        if (cisco != CiscoParts.None) ReadCiscoParts(ref rest, cisco, ref read);
        if (TryReadTime(ref rest, now, cisco, ref read))
        {
            // If Cisco's colon follows the time, no host name follows.
            if (!rest.IsEmpty && rest[0] == ':') rest = rest[1..].TrimStart((byte)' ');
            else ReadHostname(ref rest, ref read);
            ReadTag(ref rest, ref read);
        }
        else
        {
            rest = source[at..];
            read.Hostname = read.MessageCounter = read.Sequence = default;
            fault = FaultOfHead(rest, now);
        }

        read.Text = rest;
        message = read;
        return true;
    }

    /// <param name="rest">The text after the priority.</param>
    internal static bool IsRfc5424Header(ReadOnlySpan<byte> rest) =>
        rest.StartsWith("1 - "u8) || (rest.StartsWith("1 "u8) && SyslogTime.LooksLikeOne(rest[2..]));

    /// <summary>Whether a timestamp follows the priority, directly or after Cisco's fields.</summary>
    /// <param name="rest">The text after the priority.</param>
    internal static bool StartsWithTime(ReadOnlySpan<byte> rest)
    {
        SyslogMessage ignored = default;
        ReadCiscoParts(ref rest, CiscoParts.All, ref ignored);
        return SyslogTime.LooksLikeOne(WithoutMark(rest));
    }

    /// <returns>The error message, or "" for a message without a header, which the RFC allows.</returns>
    private static string FaultOfHead(ReadOnlySpan<byte> rest, long now)
    {
        if (IsRfc5424Header(rest)) return "it has the head of RFC 5424";
        SyslogMessage ignored = default;
        // Cisco's fields are skipped only if they start with a digit or a colon. A word before a colon is a tag, and a
        // time after it is part of the text.
        if (rest is [(>= (byte)'0' and <= (byte)'9') or (byte)':', ..])
            ReadCiscoParts(ref rest, CiscoParts.All, ref ignored);
        if (!SyslogTime.LooksLikeOne(WithoutMark(rest))) return "";
        return TryReadTime(ref rest, now, CiscoParts.All, ref ignored)
            ? "its head has fields that are not turned on: set them in rfc3164_cisco_components"
            : "the time in its head is no valid time";
    }

    /// <summary>Reads Cisco's fields. The host name may come before, between or after the numbers. If there are two
    /// numbers, the first is the counter.</summary>
    private static void ReadCiscoParts(
        scoped ref ReadOnlySpan<byte> rest, CiscoParts wanted, scoped ref SyslogMessage message)
    {
        for (var index = 0; index < CiscoPartsMax; index++)
        {
            var text = rest.TrimStart((byte)' ');
            if (!TryReadPart(text, out var part)) return;
            var behind = text[(part.Length + 2)..];
            // A device without a counter still sends the counter's colon.
            var kind = part.IsEmpty ? (index == 0 ? wanted & CiscoParts.MessageCounter : CiscoParts.None)
                : IsNumber(part) ? KindOfNumber(wanted, index, behind) : CiscoParts.Hostname;
            if (!wanted.HasFlag(kind)) return;
            if (kind == CiscoParts.Hostname) message.Hostname = part;
            else if (kind == CiscoParts.Sequence) message.Sequence = WithoutZeros(part);
            else if (kind == CiscoParts.MessageCounter) message.MessageCounter = WithoutZeros(part);
            wanted &= ~kind;
            rest = behind;
        }
    }

    /// <summary>Decides whether a number is the counter or the sequence number. A number after the host name is the
    /// sequence number, unless another number follows.</summary>
    private static CiscoParts KindOfNumber(CiscoParts wanted, int index, ReadOnlySpan<byte> behind) =>
        wanted.HasFlag(CiscoParts.MessageCounter) && (index == 0 || !wanted.HasFlag(CiscoParts.Sequence)
            || (TryReadPart(behind, out var next) && IsNumber(next)))
            ? CiscoParts.MessageCounter : CiscoParts.Sequence;

    /// <summary>Reads a word that ends with a colon and a space. The word may be empty.</summary>
    private static bool TryReadPart(ReadOnlySpan<byte> text, out ReadOnlySpan<byte> part)
    {
        var end = text.IndexOf((byte)' ') - 1;
        part = end < 0 ? default : text[..end];
        return end >= 0 && text[end] == ':' && text[0] is not ((byte)'*' or (byte)'%')
            && !SyslogTime.LooksLikeOne(part);
    }

    private static bool IsNumber(ReadOnlySpan<byte> part) => !part.ContainsAnyExceptInRange((byte)'0', (byte)'9');

    private static ReadOnlySpan<byte> WithoutZeros(ReadOnlySpan<byte> number) =>
        number.TrimStart((byte)'0') is { IsEmpty: false } digits ? digits : "0"u8;

    /// <summary>Removes an asterisk or a dot before the time, with which a device says that its clock is not
    /// set.</summary>
    private static ReadOnlySpan<byte> WithoutMark(ReadOnlySpan<byte> text)
    {
        text = text.TrimStart((byte)' ');
        return text is [(byte)'*' or (byte)'.', .. var time] ? time : text;
    }

    private static bool TryReadTime(
        scoped ref ReadOnlySpan<byte> rest, long now, CiscoParts cisco, scoped ref SyslogMessage message)
    {
        var text = WithoutMark(rest);
        var fractions = cisco.HasFlag(CiscoParts.SecondFractions);
        if (!SyslogTime.TryParse(text, now, fractions, out var timestamp, out var length)) return false;
        if (length < text.Length && text[length] is not ((byte)' ' or (byte)':')) return false;
        message.Timestamp = timestamp;
        message.HasTimestamp = true;
        rest = text[length..].TrimStart((byte)' ');
        return true;
    }

    /// <summary>Reads the next word as the host name, unless it is a tag or the beginning of the text.</summary>
    private static void ReadHostname(scoped ref ReadOnlySpan<byte> rest, scoped ref SyslogMessage message)
    {
        var end = rest.IndexOf((byte)' ');
        if (end <= 0) return;
        var word = rest[..end];
        if (word[^1] == ':' || word.Contains((byte)'[') || (word.Contains((byte)':') && !IsAddress(word))) return;
        message.Hostname = word;
        rest = rest[(end + 1)..];
    }

    /// <summary>Whether the word is an IPv6 or MAC address, as opposed to <c>CEF:0|…</c>, a URL or
    /// <c>10:15:32</c>.</summary>
    private static bool IsAddress(ReadOnlySpan<byte> word)
    {
        var end = word.IndexOfAnyExcept(OfAddresses);
        return (end < 0 || word[end] == '%') && (word.Count((byte)':') > 2 || word.IndexOf("::"u8) >= 0);
    }

    /// <summary>Whether the word before a colon is an app name, and not the start of a time, a URL, a Windows path, a
    /// MAC address or an IPv6 address.</summary>
    private static bool IsNameBeforeText(ReadOnlySpan<byte> text, int colon)
    {
        if (colon > TagBytesMax || text[..colon].ContainsAnyExcept(OfTags) || char.IsAsciiDigit((char)text[0]))
            return false;
        var after = text[(colon + 1)..];
        if (after[0] == ':' || after.StartsWith("//"u8) || (colon == 1 && after[0] is (byte)'\\' or (byte)'/'))
            return false;
        var address = text.IndexOfAnyExcept(OfAddresses) is >= 0 and var end ? text[..end] : text;
        return address.Count((byte)':') < MacColons && address.IndexOf("::"u8) < 0;
    }

    /// <summary>Reads a tag of the form <c>name: </c> or <c>name[id]: </c>. After an id, either the colon or the space
    /// is enough.</summary>
    private static void ReadTag(scoped ref ReadOnlySpan<byte> rest, scoped ref SyslogMessage message)
    {
        var text = rest.TrimStart((byte)' ');
        var end = text.IndexOfAny(" :["u8);
        if (end <= 0 || text[end] == ' ') return;
        var after = text[end..];
        var process = ReadOnlySpan<byte>.Empty;
        if (after[0] == '[')
        {
            var close = after.IndexOf((byte)']');
            if (close < 0 || after[..close].Contains((byte)' ')) return;
            process = after[1..close];
            after = after[(close + 1)..];
        }
        else if (after is [_, not ((byte)' ' or (byte)'\t'), ..])
        {
            // As in Promtail, `app:text` sets the app name, and also stays in the text.
            if (IsNameBeforeText(text, end)) message.AppName = text[..end];
            return;
        }

        if (!after.IsEmpty && after[0] == ':') after = after[1..];
        else if (!after.IsEmpty && after[0] != ' ') return;
        message.AppName = text[..end];
        message.ProcessId = process;
        rest = !after.IsEmpty && after[0] == ' ' ? after[1..] : after;
    }
}
