using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Text;

namespace Weir.Protocol.Dns;

/// <summary>A DNS response with its records in zone file format, for probes that match the records against
/// patterns.</summary>
/// <param name="Code">The response code, such as <c>NOERROR</c> or <c>NXDOMAIN</c>, or its number if it has no
/// name.</param>
/// <param name="Serial">The zone's serial number, if the response has an SOA record.</param>
public sealed record DnsReply(
    string Code, IReadOnlyList<string> Answers, IReadOnlyList<string> Authorities, IReadOnlyList<string> Additional,
    uint? Serial)
{
    private const int HeaderBytes = 12;
    private const int RecordBytes = 10; // a record's fixed fields: type, class, TTL and data length
    private const string Types =
        "1 A 2 NS 5 CNAME 6 SOA 12 PTR 15 MX 16 TXT 28 AAAA 33 SRV 35 NAPTR 43 DS 48 DNSKEY 52 TLSA 64 SVCB 65 HTTPS "
        + "255 ANY 257 CAA";

    private static readonly string[] Codes =
    [
        "NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED", "YXDOMAIN", "YXRRSET", "NXRRSET", "NOTAUTH",
    ];

    private static readonly Dictionary<ushort, string> Names = Types.Split(' ').Chunk(2)
        .ToDictionary(pair => ushort.Parse(pair[0], CultureInfo.InvariantCulture), pair => pair[1]);

    /// <returns>The record type with this name, such as <c>AAAA</c>, or 0 if the name is unknown.</returns>
    public static DnsType TypeOf(string name) =>
        (DnsType)Names.FirstOrDefault(type => type.Value.Equals(name, StringComparison.OrdinalIgnoreCase)).Key;

    /// <param name="question">The query as it was sent.</param>
    /// <returns>Null if the message is malformed, or its id differs from the id of the query.</returns>
    public static DnsReply? TryRead(ReadOnlySpan<byte> message, ReadOnlySpan<byte> question)
    {
        if (message.Length < question.Length || !message[..2].SequenceEqual(question[..2])) return null;
        var code = message[3] & 0xf;
        var at = question.Length;
        uint? serial = null;
        var sections = new List<string>[3];
        for (var section = 0; section < sections.Length; section++)
        {
            sections[section] = [];
            var count = BinaryPrimitives.ReadUInt16BigEndian(message[(6 + 2 * section)..]);
            for (; count > 0; count--)
            {
                if (ReadRecord(message, ref at, ref serial) is not { } record) return null;
                sections[section].Add(record);
            }
        }

        var name = code < Codes.Length ? Codes[code] : code.ToString(CultureInfo.InvariantCulture);
        return new DnsReply(name, sections[0], sections[1], sections[2], serial);
    }

    private static string? ReadRecord(ReadOnlySpan<byte> message, ref int at, ref uint? serial)
    {
        var name = new StringBuilder();
        if (!DnsMessage.TryReadName(message, ref at, name) || at + RecordBytes > message.Length) return null;
        var type = BinaryPrimitives.ReadUInt16BigEndian(message[at..]);
        var seconds = BinaryPrimitives.ReadUInt32BigEndian(message[(at + 4)..]);
        var length = BinaryPrimitives.ReadUInt16BigEndian(message[(at + 8)..]);
        at += RecordBytes;
        if (at + length > message.Length) return null;
        var data = DataOf(message, at, length, type, ref serial);
        at += length;
        var kind = Names.GetValueOrDefault(type) ?? $"TYPE{type}";
        return data is null ? null : $"{(name.Length == 0 ? "." : name.ToString())}\t{seconds}\tIN\t{kind}\t{data}";
    }

    /// <returns>Null if the record's data is malformed.</returns>
    private static string? DataOf(ReadOnlySpan<byte> message, int at, int length, ushort type, ref uint? serial)
    {
        var data = message.Slice(at, length);
        switch (type)
        {
            case 1 when length == 4:
            case 28 when length == 16:
                return new IPAddress(data).ToString();
            case 2 or 5 or 12:
                return NameAt(message, ref at);
            case 15 when length > 2:
                at += 2;
                if (NameAt(message, ref at) is not { } exchange) return null;
                return $"{BinaryPrimitives.ReadUInt16BigEndian(data)} {exchange}";
            case 33 when length > 6:
                at += 6;
                if (NameAt(message, ref at) is not { } target) return null;
                return string.Create(CultureInfo.InvariantCulture, $"{BinaryPrimitives.ReadUInt16BigEndian(data)} "
                    + $"{BinaryPrimitives.ReadUInt16BigEndian(data[2..])} "
                    + $"{BinaryPrimitives.ReadUInt16BigEndian(data[4..])} {target}");
            case 6:
                return ZoneAt(message, at, ref serial);
            case 16:
                return TextsOf(data);
            default:
                return $"\\# {length} {Convert.ToHexStringLower(data)}";
        }
    }

    private static string? NameAt(ReadOnlySpan<byte> message, ref int at)
    {
        var name = new StringBuilder();
        if (!DnsMessage.TryReadName(message, ref at, name)) return null;
        return name.Length == 0 ? "." : name.ToString();
    }

    private static string? ZoneAt(ReadOnlySpan<byte> message, int at, ref uint? serial)
    {
        var (server, mailbox) = (NameAt(message, ref at), "");
        if (server is null || (mailbox = NameAt(message, ref at)) is null || at + 20 > message.Length) return null;
        serial = BinaryPrimitives.ReadUInt32BigEndian(message[at..]);
        var text = new StringBuilder($"{server} {mailbox}");
        for (var i = 0; i < 5; i++)
            text.Append(' ').Append(BinaryPrimitives.ReadUInt32BigEndian(message[(at + 4 * i)..]));
        return text.ToString();
    }

    private static string? TextsOf(ReadOnlySpan<byte> data)
    {
        var texts = new List<string>();
        for (var at = 0; at < data.Length; at += 1 + data[at])
        {
            if (at + 1 + data[at] > data.Length) return null;
            texts.Add($"\"{Encoding.UTF8.GetString(data.Slice(at + 1, data[at]))}\"");
        }

        return string.Join(' ', texts);
    }
}
