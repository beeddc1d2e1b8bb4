namespace Weir.Protocol.Dns;

/// <summary>Kinds of records that discovery asks for (RFC 1035, 2782, 3596).</summary>
public enum DnsType : ushort
{
    A = 1,
    Ns = 2,
    Cname = 5,
    Mx = 15,
    Aaaa = 28,
    Srv = 33,
}

/// <summary>A record of an answer.</summary>
/// <param name="Type">One of the values of <see cref="DnsType"/>. Records of other types are skipped when a message is
/// read.</param>
/// <param name="Target">The fully qualified host name (<c>web.example.com.</c>) or, for A and AAAA records, the
/// address.</param>
/// <param name="Port">The port of an SRV record; 0 for other types.</param>
public sealed record DnsRecord(DnsType Type, string Target, ushort Port = 0);

/// <summary>How a server answered.</summary>
public enum DnsStatus : byte
{
    /// <summary>The query succeeded. The answer may be empty.</summary>
    Success = 0,

    /// <summary>There is no such name.</summary>
    NameError = 3,

    /// <summary>Any other response code. Another server may be able to answer.</summary>
    Failure = 255,
}

/// <summary>The parts of a DNS response that discovery needs.</summary>
/// <param name="IsTruncated">Whether the response was truncated, so that the query must be repeated over TCP.</param>
public sealed record DnsAnswer(DnsStatus Status, bool IsTruncated, IReadOnlyList<DnsRecord> Records);
