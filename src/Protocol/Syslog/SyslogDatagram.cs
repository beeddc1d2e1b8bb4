namespace Weir.Protocol.Syslog;

/// <summary>Finds the messages of a datagram. RFC 5426 allows only one, but some senders batch several.</summary>
/// <remarks>A sender formats all its messages alike. So if a message has a full header, a following line with a
/// priority but no header is part of that message's text. The output of <c>dmesg -r</c> has such lines.</remarks>
internal static class SyslogDatagram
{
    /// <summary>Takes the first message off a datagram. It ends at a newline that another message follows.</summary>
    /// <param name="hasVersion">Whether the version of RFC 5424 must follow a priority.</param>
    public static ReadOnlySpan<byte> TakeMessage(scoped ref ReadOnlySpan<byte> datagram, bool hasVersion)
    {
        var rest = FindNextLine(datagram);
        var needsHeader = !rest.IsEmpty && HasHeader(AfterPriority(datagram));
        while (!rest.IsEmpty && !IsMessage(AfterPriority(rest), hasVersion, needsHeader)) rest = FindNextLine(rest);
        var message = datagram[..^rest.Length];
        datagram = rest;
        return message.TrimEnd("\r\n\0"u8);
    }

    private static ReadOnlySpan<byte> FindNextLine(ReadOnlySpan<byte> text) =>
        text.IndexOf("\n<"u8) is >= 0 and var newline ? text[(newline + 1)..] : default;

    /// <returns>Empty if the text does not start with a valid priority.</returns>
    private static ReadOnlySpan<byte> AfterPriority(ReadOnlySpan<byte> text) =>
        SyslogMessage.ReadPriority(text, out _) is > 0 and var length ? text[length..] : default;

    private static bool IsMessage(ReadOnlySpan<byte> text, bool hasVersion, bool needsHeader) =>
        !text.IsEmpty && (!hasVersion || text.StartsWith("1 "u8))
        && (needsHeader ? HasHeader(text) : !HasKernelTime(text));

    private static bool HasHeader(ReadOnlySpan<byte> text) =>
        Rfc3164.IsRfc5424Header(text) || Rfc3164.StartsWithTime(text);

    /// <summary>Whether the text starts with a kernel timestamp, such as <c>[    1.200000]</c>.</summary>
    private static bool HasKernelTime(ReadOnlySpan<byte> text) =>
        text is [(byte)'[', .. var inside] && inside.TrimStart(" 0123456789"u8) is [(byte)'.', .. var fraction]
        && fraction.TrimStart("0123456789"u8) is [(byte)']', ..];
}
