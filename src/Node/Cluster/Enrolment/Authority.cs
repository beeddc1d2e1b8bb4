using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Cluster.Enrolment;

/// <summary>The certificate authority of a cluster. All of it follows from one secret, so each writer is the whole
/// authority, and none is the first. Any thread.</summary>
/// <seealso href="docs/decisions/0061-trust.md"/>
internal sealed class Authority
{
    public const int SlotsDefault = 16;

    /// <summary>Begins an operator's token.</summary>
    public const string OperatorPrefix = "weir-operator-";

    public const string ReaderPrefix = "weir-reader-";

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

    /// <returns>The role that a bearer token claims; null when it is no operator or reader token.</returns>
    public static TokenRole? GetClaimedRole(string bearer) =>
        bearer.StartsWith(OperatorPrefix, StringComparison.Ordinal) ? TokenRole.Operator
        : bearer.StartsWith(ReaderPrefix, StringComparison.Ordinal) ? TokenRole.Reader : null;

    /// <summary>Signs the token of an operator or reader. Its tenants and expiry are in its record.</summary>
    /// <param name="id">"" for the unnamed operator token.</param>
    public string CreateBearer(TokenRole role, string id)
    {
        if (role == TokenRole.Operator && id.Length == 0) return OperatorToken;
        var signed = (role == TokenRole.Operator ? OperatorPrefix : ReaderPrefix) + id;
        return $"{signed}-{Convert.ToHexStringLower(Derive($"bearer {signed}"), 0, SignatureBytes)}";
    }

    /// <returns>The id of the token's record; null when this cluster has not signed it.</returns>
    public string? IdentifyBearer(string bearer)
    {
        if (GetClaimedRole(bearer) is not { } role) return null;
        var id = bearer.Split('-') is [_, _, var named, _] ? named : "";
        var isSigned = CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(bearer), Encoding.UTF8.GetBytes(CreateBearer(role, id)));
        return !isSigned ? null : id.Length > 0 ? id : TokenRegistry.GetUnnamedId(role);
    }

    /// <param name="tenants">Empty: all.</param>
    /// <param name="id">"" for an unnamed token.</param>
    public TokenContent CreateToken(
        IEnumerable<string> addresses, bool isForWriters, DateTimeOffset expiresAt, IEnumerable<string> tenants,
        string id = "", HostLifetime lifetime = HostLifetime.Permanent)
    {
        var token = new TokenContent
        {
            Protocol = OfferLimits.Protocol, Addresses = { addresses }, Authority = PublicKey, Id = id,
            IsForWriters = isForWriters, ExpiresAt = expiresAt.ToUnixTimeSeconds(), Tenants = { tenants },
            Lifetime = isForWriters ? HostLifetime.Unspecified : lifetime,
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
        // With a separate key, an older writer rejects named tokens, whose revocation it would ignore.
        var key = Derive(token.Id.Length > 0 ? "named tokens" : "tokens");
        return HMACSHA256.HashData(key, signed.ToByteArray())[..SignatureBytes];
    }

    private byte[] Derive(string purpose) => HMACSHA256.HashData(Key.Secret.Span, Encoding.UTF8.GetBytes(purpose));
}
