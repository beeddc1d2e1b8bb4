using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Weir.Protocol.Cluster;

namespace Weir.Node.Cluster.Enrolment;

/// <summary>Reads the certificates of nodes. The authority signs each directly, so there is no chain to
/// build.</summary>
internal static class NodeCertificates
{
    /// <summary>Of the extension that holds a <see cref="Caller"/>. Below 2.25, a random UUID is anybody's.</summary>
    public const string GrantOid = "2.25.14920975931712939471969152942763255440";

    /// <summary>Characters of a node's name.</summary>
    public const int NameLengthMax = 253;

    /// <summary>Otherwise .NET would load the system's authorities, and ask the network for others.</summary>
    public static X509ChainPolicy NoChain => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
    };

    /// <summary>Nobody can take the id of another node without its key.</summary>
    public static string IdOf(PublicKey key) =>
        Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()), 0, 10);

    /// <param name="authority">Its public key.</param>
    /// <returns>Null when the authority has not signed it. Its dates are not looked at.</returns>
    public static Caller? Read(X509Certificate2? certificate, ByteString authority)
    {
        if (certificate?.Extensions[GrantOid] is not { } grant) return null;
        try
        {
            var parts = new AsnReader(certificate.RawDataMemory, AsnEncodingRules.DER).ReadSequence();
            var signed = parts.ReadEncodedValue();
            _ = parts.ReadEncodedValue(); // the algorithm: only one is accepted
            var half = authority.Length / 2;
            using var key = ECDsa.Create(new ECParameters
            {
                Curve = ECCurve.NamedCurves.nistP256,
                Q = new ECPoint { X = authority.Span[..half].ToArray(), Y = authority.Span[half..].ToArray() },
            });
            return key.VerifyData(
                signed.Span, parts.ReadBitString(out _), HashAlgorithmName.SHA256,
                DSASignatureFormat.Rfc3279DerSequence) ? Caller.Parser.ParseFrom(grant.RawData) : null;
        }
        catch (Exception malformed) when (malformed is AsnContentException or CryptographicException)
        {
            return null;
        }
    }
}
