using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>The certificate authority of a cluster. It is derived entirely from the cluster key, so every writer can
/// act as the authority, and none is primary. Immutable: a key rotation creates a new instance.</summary>
/// <seealso href="docs/decisions/0061-trust.md"/>
/// <seealso href="docs/decisions/0071-key-rotation.md"/>
internal sealed class Authority
{
    public const int SlotsDefault = 16;

    /// <summary>The prefix of an operator token.</summary>
    public const string OperatorPrefix = "weir-operator-";

    public const string ReaderPrefix = "weir-reader-";

    /// <summary>The validity of a certificate. A host that was offline for longer has to join again.</summary>
    public static readonly TimeSpan CertificateLife = TimeSpan.FromDays(365);

    /// <summary>The age at which a host's certificate is renewed.</summary>
    public static readonly TimeSpan RenewAfter = TimeSpan.FromDays(30);

    private const int SignatureBytes = 16;
    private const int HiddenMax = 10_000;

    private static readonly X500DistinguishedName Name = new("CN=Weir cluster");

    private readonly ConcurrentDictionary<(string, string), string> _hidden = new();
    private readonly ClusterSecret[] _secrets; // indexed by the number of rotations

    public Authority(ClusterKey key)
    {
        Key = key;
        _secrets = [.. key.RotatedSecrets.Prepend(key.Secret).Select(secret => new ClusterSecret(secret))];
        Trust = new Trust(PublicKey, Generation == 0 ? null : new Endorsement
        {
            Generation = Generation, Signer = _secrets[^1].PublicKey, ConfirmedWriters = { key.ConfirmedWriters },
        });
    }

    public ClusterKey Key { get; }

    /// <summary>The X and Y coordinates of the cluster's original public key. They identify the cluster in tokens and
    /// memberships, also after a key rotation.</summary>
    public ByteString PublicKey => _secrets[0].PublicKey;

    public Trust Trust { get; }

    /// <summary>The number of key rotations so far.</summary>
    public int Generation => _secrets.Length - 1;

    public bool IsRotating => Key.ConfirmedWriters.Count > 0;

    /// <summary>The oldest generation whose host certificates and bearer tokens are accepted.</summary>
    public int GenerationMin => IsRotating ? Generation - 1 : Generation;

    /// <summary>A counter that increases at the start and at the finish of each rotation.</summary>
    public int Stage => Generation + GenerationMin;

    public DateTimeOffset RotatedAt => DateTimeOffset.FromUnixTimeMilliseconds(Key.RotatedAtMs);

    /// <summary>The unnamed operator token. Its holder can view and control the fleet from any node.</summary>
    public string OperatorToken => CreateBearer(TokenRole.Operator, "");

    public static Authority Create(int slots) =>
        new(new ClusterKey { Secret = ClusterSecret.Generate(), Slots = slots });

    /// <param name="writers">Ids of the writers that may fetch the new key; at least one.</param>
    public Authority StartRotation(IEnumerable<string> writers, DateTimeOffset now) => new(new ClusterKey(Key)
    {
        RotatedSecrets = { ClusterSecret.Generate() }, ConfirmedWriters = { writers },
        RotatedAtMs = now.ToUnixTimeMilliseconds(),
    });

    public Authority FinishRotation()
    {
        var key = Key.Clone();
        key.ConfirmedWriters.Clear();
        return new Authority(key);
    }

    /// <param name="certificate">A certificate that <see cref="NodeCertificates.Read"/> accepts.</param>
    public bool IsIssuedBy(X509Certificate2 certificate, int generation) =>
        generation == 0 || NodeCertificates.IsEndorsed(certificate, _secrets[generation].PublicKey);

    /// <summary>Returns the opaque name by which hosts know an endpoint. It is keyed, so a host cannot use it to
    /// confirm a guess of the endpoint's address.</summary>
    public string Hide(string destination, string endpoint)
    {
        if (_hidden.Count > HiddenMax) _hidden.Clear(); // hosts supply names too, so the cache needs a limit
        return _hidden.GetOrAdd((destination, endpoint), _ =>
            $"@endpoint-{Convert.ToHexStringLower(_secrets[0].Derive($"endpoint {destination}\n{endpoint}"), 0, 6)}");
    }

    /// <returns>The role that a bearer token claims; null when it is no operator or reader token.</returns>
    public static TokenRole? GetClaimedRole(string bearer) =>
        bearer.StartsWith(OperatorPrefix, StringComparison.Ordinal) ? TokenRole.Operator
        : bearer.StartsWith(ReaderPrefix, StringComparison.Ordinal) ? TokenRole.Reader : null;

    /// <summary>Creates a signed operator or reader token. Its tenants and expiry are stored separately, in a
    /// <c>TokenRecord</c>.</summary>
    /// <param name="id">"" for the unnamed operator token.</param>
    public string CreateBearer(TokenRole role, string id) => CreateBearer(_secrets[^1], role, id);

    /// <returns>The id of the token's record; null when no accepted key of this cluster has signed it.</returns>
    public string? IdentifyBearer(string bearer) => IdentifyBearer(_secrets[GenerationMin..], bearer);

    public bool IsRotatedOut(string bearer) => IdentifyBearer(_secrets[..GenerationMin], bearer) is not null;

    public bool IsRotatedOut(TokenRecord token) =>
        token.KeyGeneration < (token.Role is TokenRole.Host or TokenRole.Writer ? Generation : GenerationMin);

    /// <param name="tenants">Empty for all tenants.</param>
    /// <param name="id">"" for an unnamed token.</param>
    public TokenContent CreateToken(
        IEnumerable<string> addresses, bool isForWriters, DateTimeOffset expiresAt, IEnumerable<string> tenants,
        string id = "", HostLifetime lifetime = HostLifetime.Permanent)
    {
        var token = new TokenContent
        {
            Protocol = isForWriters && Generation > 0 ? JoinToken.RotatedWriterVersion : OfferLimits.Protocol,
            Addresses = { addresses }, Authority = PublicKey, Id = id,
            Rotated = Generation == 0 ? null : new() { Generation = Generation, Signer = _secrets[^1].PublicKey },
            IsForWriters = isForWriters, ExpiresAt = expiresAt.ToUnixTimeSeconds(), Tenants = { tenants },
            Lifetime = isForWriters ? HostLifetime.Unspecified : lifetime,
        };
        token.Signature = ByteString.CopyFrom(SignatureOf(token));
        return token;
    }

    /// <returns>Null when the current key of this cluster has signed the token.</returns>
    public Refusal? CheckSignature(TokenContent? token)
    {
        if (token?.Authority == PublicKey && Trust.Of(token!).Generation < Generation) return Refusals.RotatedToken;
        if (token is not null && CryptographicOperations.FixedTimeEquals(token.Signature.Span, SignatureOf(token)))
            return null;
        return Refusals.Of("foreign_token",
            "the writer rejected a token that its cluster did not issue; get one with `weir cluster token`");
    }

    /// <returns>Null unless the token has expired.</returns>
    public static Refusal? CheckExpiry(TokenContent token, DateTimeOffset now) =>
        token.ExpiresAt >= now.ToUnixTimeSeconds() ? null : Refusals.Of("expired_token",
            $"the writer rejected a token that expired at {DateTimeOffset.FromUnixTimeSeconds(token.ExpiresAt):u}, and "
            + $"its clock says {now:u}; get a new one with `weir cluster token`");

    /// <param name="grant">The name and rights to certify. This method sets the id, which it derives from the
    /// key.</param>
    /// <returns>The DER-encoded certificate.</returns>
    public ByteString Issue(PublicKey key, Caller grant, DateTimeOffset now)
    {
        grant.Id = NodeCertificates.IdOf(key);
        var request =
            new CertificateRequest(new X500DistinguishedName($"CN={grant.Id}"), key, HashAlgorithmName.SHA256);
        var (rights, expiresAt) = (grant.ToByteArray(), now + CertificateLife);
        request.CertificateExtensions.Add(new X509Extension(NodeCertificates.GrantOid, rights, false));
        if (Trust.Rotated?.Clone() is { } endorsement)
        {
            // Earlier keys sign too, so that a node which has missed rotations still recognises its writers.
            var content = NodeCertificates.GetEndorsedContent(key, rights, expiresAt, endorsement);
            endorsement.Signatures.Add(
                _secrets.Skip(1).Reverse().Take(NodeCertificates.SignaturesMax).Select(one => one.Sign(content)));
            request.CertificateExtensions.Add(
                new X509Extension(NodeCertificates.EndorsementOid, endorsement.ToByteArray(), false));
        }

        using var signer = _secrets[0].OpenSigner();
        using var certificate = request.Create(
            Name, X509SignatureGenerator.CreateForECDsa(signer), now.AddDays(-1), expiresAt,
            RandomNumberGenerator.GetBytes(16));
        return ByteString.CopyFrom(certificate.RawData);
    }

    private byte[] SignatureOf(TokenContent token)
    {
        var signed = token.Clone();
        signed.Signature = ByteString.Empty;
        // Named tokens are signed with a separate key, so that none can pass as an unnamed token after its revocation.
        var key = _secrets[^1].Derive(token.Id.Length > 0 ? "named tokens" : "tokens");
        return HMACSHA256.HashData(key, signed.ToByteArray())[..SignatureBytes];
    }

    private static string CreateBearer(ClusterSecret secret, TokenRole role, string id)
    {
        if (role == TokenRole.Operator && id.Length == 0)
            return OperatorPrefix + Convert.ToHexStringLower(secret.Derive("operator"), 0, 20);
        var signed = (role == TokenRole.Operator ? OperatorPrefix : ReaderPrefix) + id;
        return $"{signed}-{Convert.ToHexStringLower(secret.Derive($"bearer {signed}"), 0, SignatureBytes)}";
    }

    private static string? IdentifyBearer(ClusterSecret[] secrets, string bearer)
    {
        if (GetClaimedRole(bearer) is not { } role) return null;
        var id = bearer.Split('-') is [_, _, var named, _] ? named : "";
        var isSigned = Array.Exists(secrets, secret => CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(bearer), Encoding.UTF8.GetBytes(CreateBearer(secret, role, id))));
        return !isSigned ? null : id.Length > 0 ? id : TokenRegistry.GetUnnamedId(role);
    }
}
