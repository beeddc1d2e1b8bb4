using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>One generation of the cluster key, from which the keys for certificates and tokens are derived.</summary>
internal sealed class ClusterSecret
{
    private const int SecretBytes = 32;

    private readonly ByteString _secret;
    private readonly ECParameters _signing;

    public ClusterSecret(ByteString secret)
    {
        _secret = secret;
        var scalar = Derive("authority");
        scalar[0] &= 0x7f; // keeps the private key below the order of the curve
        using var pair = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar });
        _signing = pair.ExportParameters(includePrivateParameters: true);
        PublicKey = ByteString.CopyFrom([.. _signing.Q.X!, .. _signing.Q.Y!]);
    }

    /// <summary>The X and Y coordinates of the public signing key.</summary>
    public ByteString PublicKey { get; }

    public static ByteString Generate() => ByteString.CopyFrom(RandomNumberGenerator.GetBytes(SecretBytes));

    public ECDsa OpenSigner() => ECDsa.Create(_signing);

    public ByteString Sign(byte[] data)
    {
        using var signer = OpenSigner();
        return ByteString.CopyFrom(signer.SignData(data, HashAlgorithmName.SHA256));
    }

    public byte[] Derive(string purpose) => HMACSHA256.HashData(_secret.Span, Encoding.UTF8.GetBytes(purpose));
}
