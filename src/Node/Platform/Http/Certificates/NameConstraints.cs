using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Weir.Node.Platform.Http.Certificates;

/// <summary>The host names and addresses for which a CA may issue certificates (RFC 5280, section 4.2.1.10).</summary>
/// <remarks>Weir checks these constraints itself, because OpenSSL's check has two gaps. It covers a common name only if
/// that has a dot and no wildcard, while .NET accepts any common name as the server's name. It also accepts a wildcard
/// that covers an excluded name.</remarks>
internal static class NameConstraints
{
    private const string Oid = "2.5.29.30";

    private static readonly Asn1Tag Permitted = new(TagClass.ContextSpecific, 0);
    private static readonly Asn1Tag Excluded = new(TagClass.ContextSpecific, 1);
    private static readonly Asn1Tag DnsName = new(TagClass.ContextSpecific, 2);
    private static readonly Asn1Tag AddressRange = new(TagClass.ContextSpecific, 7);

    public static bool Allow(X509Certificate2 authority, string host)
    {
        var extension = authority.Extensions[Oid];
        return extension is null || Allow(extension.RawData, host);
    }

    /// <returns>Whether the constraints allow the host. False if the extension is malformed.</returns>
    public static bool Allow(byte[] extension, string host)
    {
        try
        {
            var constraints = new AsnReader(extension, AsnEncodingRules.BER).ReadSequence();
            var permitted = MatchSubtrees(constraints, Permitted, host);
            var excluded = MatchSubtrees(constraints, Excluded, host);
            // If the permitted list has no DNS names, it permits every name. If it has no IP ranges, it permits every
            // address.
            var isPermitted = permitted.Count == 0 || permitted.Contains(true);
            return isPermitted && !excluded.Contains(true);
        }
        catch (AsnContentException)
        {
            return false;
        }
    }

    /// <returns>For each subtree of the host's kind, name or address, whether it contains the host.</returns>
    private static List<bool> MatchSubtrees(AsnReader constraints, Asn1Tag list, string host)
    {
        List<bool> matches = [];
        if (!constraints.HasData || !constraints.PeekTag().HasSameClassAndValue(list)) return matches;
        var address = IPAddress.TryParse(host, out var parsed) ? parsed.GetAddressBytes() : null;
        var subtrees = constraints.ReadSequence(list);
        while (subtrees.HasData)
        {
            var subtree = subtrees.ReadSequence();
            var kind = subtree.PeekTag();
            if (address is null && kind.HasSameClassAndValue(DnsName))
                matches.Add(IsInDomain(host, subtree.ReadCharacterString(UniversalTagNumber.IA5String, DnsName)));
            else if (address is not null && kind.HasSameClassAndValue(AddressRange))
                matches.Add(IsInRange(address, subtree.ReadOctetString(AddressRange)));
        }

        return matches;
    }

    /// <param name="domain">With a leading dot, it stands only for its subdomains. "" stands for every name.</param>
    private static bool IsInDomain(string host, string domain)
    {
        var name = host.TrimEnd('.');
        if (domain.Length == 0 || name.Equals(domain, StringComparison.OrdinalIgnoreCase)) return true;
        return name.EndsWith("." + domain.TrimStart('.'), StringComparison.OrdinalIgnoreCase);
    }

    /// <param name="range">An address, followed by its mask.</param>
    private static bool IsInRange(byte[] address, byte[] range)
    {
        if (range.Length != 2 * address.Length) return false;
        for (var i = 0; i < address.Length; i++)
        {
            var mask = range[address.Length + i];
            if ((address[i] & mask) != (range[i] & mask)) return false;
        }

        return true;
    }
}
