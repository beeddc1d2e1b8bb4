using System.Buffers.Binary;
using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Weir.Protocol.Cluster;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>Reads the certificates of nodes. The authority signs each certificate directly, so there is no chain to
/// build.</summary>
internal static class NodeCertificates
{
    /// <summary>The OID of the extension that holds a <see cref="Caller"/>. Anyone may use a random UUID under the arc
    /// 2.25.</summary>
    public const string GrantOid = "2.25.14920975931712939471969152942763255440";

    /// <summary>The OID of the extension that holds an <see cref="Endorsement"/>.</summary>
    public const string EndorsementOid = GrantOid + ".1";

    /// <summary>The maximum number of signatures in an <see cref="Endorsement"/>. After a key rotation, each of the
    /// latest cluster keys adds one signature to a new certificate.</summary>
    public const int SignaturesMax = 8;

    /// <summary>The maximum length of a node's name, in characters.</summary>
    public const int NameLengthMax = 253;

    /// <summary>A chain policy that keeps .NET from loading the system's root certificates and from downloading
    /// others.</summary>
    public static X509ChainPolicy NoChain => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
    };

    /// <summary>Derives a node's id from its public key, so that nobody can use the id without the node's
    /// key.</summary>
    public static string IdOf(PublicKey key) =>
        Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()), 0, 10);

    /// <param name="authority">The public key of the cluster's authority.</param>
    /// <returns>Null if the authority has not signed the certificate. The validity dates are not checked.</returns>
    public static Caller? Read(X509Certificate2? certificate, ByteString authority)
    {
        if (certificate?.Extensions[GrantOid] is not { } grant) return null;
        try
        {
            var parts = new AsnReader(certificate.RawDataMemory, AsnEncodingRules.DER).ReadSequence();
            var signed = parts.ReadEncodedValue();
            _ = parts.ReadEncodedValue(); // skip the signature algorithm: only one is accepted
            using var key = OpenVerifier(authority);
            var isSigned = key.VerifyData(
                signed.Span, parts.ReadBitString(out _), HashAlgorithmName.SHA256,
                DSASignatureFormat.Rfc3279DerSequence);
            // Someone who stole the cluster key could sign any id, so the id must match the certificate's own key.
            return isSigned && Caller.Parser.ParseFrom(grant.RawData) is var caller
                && caller.Id == IdOf(certificate.PublicKey) ? caller : null;
        }
        catch (Exception malformed)
            when (malformed is AsnContentException or CryptographicException or InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <returns>The unverified endorsement; null if the certificate has none.</returns>
    public static Endorsement? ReadEndorsement(X509Certificate2 certificate)
    {
        try
        {
            return certificate.Extensions[EndorsementOid] is { } extension
                && Endorsement.Parser.ParseFrom(extension.RawData)
                    is { Signer.Length: 64, Signatures.Count: <= SignaturesMax } endorsement ? endorsement : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <param name="certificate">A certificate that <see cref="Read"/> accepts.</param>
    /// <param name="signer">The public part of a rotated key.</param>
    public static bool IsEndorsed(X509Certificate2 certificate, ByteString signer)
    {
        if (ReadEndorsement(certificate) is not { } endorsement) return false;
        var content = GetEndorsedContent(
            certificate.PublicKey, certificate.Extensions[GrantOid]!.RawData, certificate.NotAfter.ToUniversalTime(),
            endorsement);
        using var key = OpenVerifier(signer);
        return endorsement.Signatures.Any(one => key.VerifyData(content, one.Span, HashAlgorithmName.SHA256));
    }

    /// <summary>Returns the bytes that a rotated key signs to endorse a certificate. They cover every part that Weir
    /// reads, because the original key, which signs the certificate itself, may have leaked.</summary>
    public static byte[] GetEndorsedContent(
        PublicKey key, byte[] grant, DateTimeOffset expiresAt, Endorsement endorsement)
    {
        var (expiry, unsigned) = (new byte[sizeof(long)], endorsement.Clone());
        BinaryPrimitives.WriteInt64BigEndian(expiry, expiresAt.ToUnixTimeSeconds());
        unsigned.Signatures.Clear();
        return
        [
            .. SHA256.HashData(key.ExportSubjectPublicKeyInfo()), .. SHA256.HashData(grant), .. expiry,
            .. unsigned.ToByteArray(),
        ];
    }

    private static ECDsa OpenVerifier(ByteString point)
    {
        var half = point.Length / 2;
        return ECDsa.Create(new ECParameters
        {
            Curve = ECCurve.NamedCurves.nistP256,
            Q = new ECPoint { X = point.Span[..half].ToArray(), Y = point.Span[half..].ToArray() },
        });
    }
}
