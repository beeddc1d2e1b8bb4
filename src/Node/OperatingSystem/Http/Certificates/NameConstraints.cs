using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace Weir.Node.OperatingSystem.Http.Certificates;

/// <summary>The host names for which a CA must not issue certificates (RFC 5280, section 4.2.1.10).</summary>
/// <remarks>OpenSSL checks name constraints, but accepts a wildcard that covers an excluded name.</remarks>
internal static class NameConstraints
{
    private const string Oid = "2.5.29.30";

    private static readonly Asn1Tag Permitted = new(TagClass.ContextSpecific, 0);
    private static readonly Asn1Tag Excluded = new(TagClass.ContextSpecific, 1);
    private static readonly Asn1Tag DnsName = new(TagClass.ContextSpecific, 2);

    public static bool Exclude(X509Certificate2 authority, string host)
    {
        var extension = authority.Extensions[Oid];
        return extension is not null && Exclude(extension.RawData, host);
    }

    /// <returns>Whether the constraints exclude the host. True if the extension is malformed.</returns>
    public static bool Exclude(byte[] extension, string host)
    {
        try
        {
            var constraints = new AsnReader(extension, AsnEncodingRules.BER).ReadSequence();
            if (constraints.HasData && constraints.PeekTag().HasSameClassAndValue(Permitted))
                constraints.ReadEncodedValue();
            if (!constraints.HasData) return false;
            var subtrees = constraints.ReadSequence(Excluded);
            while (subtrees.HasData)
            {
                var subtree = subtrees.ReadSequence();
                if (!subtree.PeekTag().HasSameClassAndValue(DnsName)) continue;
                if (IsInDomain(host, subtree.ReadCharacterString(UniversalTagNumber.IA5String, DnsName))) return true;
            }

            return false;
        }
        catch (AsnContentException)
        {
            return true;
        }
    }

    /// <param name="domain">With a leading dot, it stands only for its subdomains. "" stands for every name.</param>
    private static bool IsInDomain(string host, string domain)
    {
        var name = host.TrimEnd('.');
        if (domain.Length == 0 || name.Equals(domain, StringComparison.OrdinalIgnoreCase)) return true;
        return name.EndsWith("." + domain.TrimStart('.'), StringComparison.OrdinalIgnoreCase);
    }
}
