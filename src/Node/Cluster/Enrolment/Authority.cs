using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;

namespace Weir.Node.Cluster.Enrolment;

/// <summary>The certificate authority of a cluster. All of it follows from one secret, so each writer is the whole
/// authority, and none is the first. Any thread.</summary>
/// <seealso href="docs/decisions/0061-trust.md"/>
internal sealed class Authority
{
    public const int SlotsDefault = 16;

    /// <summary>Begins an operator's token.</summary>
    public const string OperatorPrefix = "weir-operator-";

    /// <summary>A host that was off for longer has to join again.</summary>
    public static readonly TimeSpan CertificateLife = TimeSpan.FromDays(365);

    /// <summary>A host's certificate is replaced when it is so old.</summary>
    public static readonly TimeSpan RenewAfter = TimeSpan.FromDays(30);

    private const int SecretBytes = 32;
    private const int SignatureBytes = 16;
    private const int HiddenMax = 10_000;

    private static readonly X500DistinguishedName Name = new("CN=Weir cluster");

    private readonly ConcurrentDictionary<(string, string), string> _hidden = new();
    private readonly ECParameters _signing;

    public Authority(ClusterKey key)
    {
        Key = key;
        var scalar = Derive("authority");
        scalar[0] &= 0x7f; // below the order of the curve
        using var pair = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar });
        _signing = pair.ExportParameters(includePrivateParameters: true);
        PublicKey = ByteString.CopyFrom([.. _signing.Q.X!, .. _signing.Q.Y!]);
    }

    public ClusterKey Key { get; }

    /// <summary>X and Y. It is the fingerprint that tokens hold.</summary>
    public ByteString PublicKey { get; }

    /// <summary>Lets its holder see and steer the fleet, on any node.</summary>
    public string OperatorToken => OperatorPrefix + Convert.ToHexStringLower(Derive("operator"), 0, 20);

    public static Authority Create(int slots) => new(new ClusterKey
    {
        Secret = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(SecretBytes)), Slots = slots,
    });

    /// <summary>The name by which hosts know an endpoint. They cannot test a guess of its address against it.</summary>
    public string Hide(string destination, string endpoint)
    {
        if (_hidden.Count > HiddenMax) _hidden.Clear(); // hosts name their own endpoints
        return _hidden.GetOrAdd(
            (destination, endpoint),
            _ => $"@endpoint-{Convert.ToHexStringLower(Derive($"endpoint {destination}\n{endpoint}"), 0, 6)}");
    }

    /// <param name="tenants">Empty: all.</param>
    public TokenContent CreateToken(
        IEnumerable<string> addresses, bool isForWriters, DateTimeOffset expiresAt, IEnumerable<string> tenants)
    {
        var token = new TokenContent
        {
            Protocol = OfferLimits.Protocol, Addresses = { addresses }, Authority = PublicKey,
            IsForWriters = isForWriters, ExpiresAt = expiresAt.ToUnixTimeSeconds(), Tenants = { tenants },
        };
        token.Signature = ByteString.CopyFrom(SignatureOf(token));
        return token;
    }

    /// <returns>Null when the token lets its holder in.</returns>
    public Refusal? Check(TokenContent? token, DateTimeOffset now)
    {
        if (token is null || !CryptographicOperations.FixedTimeEquals(token.Signature.Span, SignatureOf(token)))
        {
            return Refusals.Of("foreign_token",
                "the writer refuses a token that its cluster has not made; get one with `weir cluster token`");
        }

        return token.ExpiresAt >= now.ToUnixTimeSeconds() ? null : Refusals.Of("expired_token",
            $"the writer refuses a token that expired at {DateTimeOffset.FromUnixTimeSeconds(token.ExpiresAt):u}, and "
            + $"its clock says {now:u}; get a new one with `weir cluster token`");
    }

    /// <param name="grant">Its id is set here: it follows from the key.</param>
    /// <returns>The certificate, DER.</returns>
    public ByteString Issue(PublicKey key, Caller grant, DateTimeOffset now)
    {
        grant.Id = NodeCertificates.IdOf(key);
        var request =
            new CertificateRequest(new X500DistinguishedName($"CN={grant.Id}"), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509Extension(NodeCertificates.GrantOid, grant.ToByteArray(), false));
        using var signer = ECDsa.Create(_signing);
        using var certificate = request.Create(
            Name, X509SignatureGenerator.CreateForECDsa(signer), now.AddDays(-1), now + CertificateLife,
            RandomNumberGenerator.GetBytes(16));
        return ByteString.CopyFrom(certificate.RawData);
    }

    private byte[] SignatureOf(TokenContent token)
    {
        var signed = token.Clone();
        signed.Signature = ByteString.Empty;
        return HMACSHA256.HashData(Derive("tokens"), signed.ToByteArray())[..SignatureBytes];
    }

    private byte[] Derive(string purpose) => HMACSHA256.HashData(Key.Secret.Span, Encoding.UTF8.GetBytes(purpose));
}
