namespace Weir.Protocol.Syslog;

/// <summary>Finds the messages of a datagram. RFC 5426 allows only one, but some senders batch several.</summary>
internal static class SyslogDatagram
{
    /// <summary>Takes the first message off a datagram. It ends at a newline that a valid priority follows.</summary>
    /// <param name="hasVersion">Whether the version of RFC 5424 must follow that priority.</param>
    public static ReadOnlySpan<byte> TakeMessage(scoped ref ReadOnlySpan<byte> datagram, bool hasVersion)
    {
        var rest = datagram;
        do rest = rest.IndexOf("\n<"u8) is >= 0 and var newline ? rest[(newline + 1)..] : default;
        while (!rest.IsEmpty && !IsHeader(rest, hasVersion));
        var message = datagram[..^rest.Length];
        datagram = rest;
        return message.TrimEnd("\r\n\0"u8);
    }

    private static bool IsHeader(ReadOnlySpan<byte> text, bool hasVersion) =>
        SyslogMessage.ReadPriority(text, out _) is > 0 and var length
        && (hasVersion ? text[length..].StartsWith("1 "u8) : text.Length > length);
}
