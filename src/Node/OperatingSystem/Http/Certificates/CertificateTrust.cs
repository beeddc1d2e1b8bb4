using System.Formats.Asn1;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Weir.Node.OperatingSystem.Http.Certificates;

/// <summary>The peer's certificate has no valid chain to a trust anchor.</summary>
internal sealed class UntrustedCertificateException(string message) : AuthenticationException(message);

/// <summary>Verifies the chains of peers, for clients and listeners. As in Go, every trusted certificate is an anchor,
/// while .NET accepts only a chain that ends in a root.</summary>
/// <param name="anchors">The trusted certificates; null for those of the system.</param>
/// <param name="purpose">The extended key usage that the chain must allow.</param>
/// <seealso href="docs/decisions/0091-certificates-and-proxies.md"/>
internal sealed class CertificateTrust(X509Certificate2Collection? anchors, string purpose)
{
    public const string ServerPurpose = "1.3.6.1.5.5.7.3.1";
    public const string ClientPurpose = "1.3.6.1.5.5.7.3.2";

    /// <summary>Go's limit. Smaller keys have been factored, but the runtime accepts their signatures.</summary>
    private const int RsaBitsMin = 1024;

    private const X509ChainStatusFlags UnknownIssuer =
        X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    private const string RsaPss = "1.2.840.113549.1.1.10";

    /// <summary>RSA with MD2, MD4 and MD5, and RSA (two ids), DSA and ECDSA with SHA-1. Such signatures can be forged,
    /// but the runtime accepts them.</summary>
    private static readonly string?[] BrokenSignatures =
    [
        "1.2.840.113549.1.1.2", "1.2.840.113549.1.1.3", "1.2.840.113549.1.1.4",
        "1.2.840.113549.1.1.5", "1.3.14.3.2.29", "1.2.840.10040.4.3", "1.2.840.10045.4.1",
    ];

    /// <summary>Creates the policy for the chain that the runtime builds before it calls the handshake's callback. The
    /// default policy would download issuers for that chain.</summary>
    public X509ChainPolicy CreatePolicy()
    {
        var policy = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.ApplicationPolicy.Add(new Oid(purpose));
        if (anchors is null) return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(anchors);
        return policy;
    }

    /// <summary>Verifies a server against each of the trusts.</summary>
    /// <returns>When the verified chain expires.</returns>
    /// <exception cref="UntrustedCertificateException">None of the trusts accepts the server's certificate.</exception>
    public static DateTime VerifyServer(CertificateTrust[] trusts, PeerCertificate server)
    {
        var verdicts = Array.ConvertAll(trusts, trust => trust.Verify(server));
        var best = verdicts.FirstOrDefault(verdict => verdict.IsTrusted, verdicts[0]);
        if (best.IsTrusted) return best.ExpiresAt;
        var advice = best.LacksIssuer ? "; add that CA's certificate to the server's chain or to ca_file" : "";
        throw new UntrustedCertificateException($"the server's certificate is not trusted: {best.Problem}{advice}");
    }

    /// <summary>Applies Weir's additional rules to a handshake whose chain the runtime has found valid.</summary>
    public bool TryConfirm(PeerCertificate server, out DateTime expiresAt)
    {
        var verdict = Judge(server, [.. server.Handshake!.ChainElements], isValidToRoot: true);
        expiresAt = verdict.ExpiresAt;
        return verdict.IsTrusted;
    }

    /// <summary>Verifies a client's certificate.</summary>
    /// <returns>Why the client is rejected; null if it is trusted.</returns>
    public string? FindClientProblem(X509Certificate? certificate, X509Chain? presented)
    {
        const string Rejected = "the client's certificate is not trusted: ";
        if (certificate is not X509Certificate2 leaf) return Rejected + "none was presented";
        var verdict = Verify(new PeerCertificate(leaf, presented));
        if (verdict.IsTrusted) return null;
        var advice = verdict.LacksIssuer
            ? "; if that is an intermediate CA, append its certificate to the client's certificate file"
            : "";
        return Rejected + verdict.Problem + advice;
    }

    private Verdict Verify(PeerCertificate peer)
    {
        var verdict = Build(peer, CreatePolicy());
        if (verdict.IsTrusted) return verdict;
        return VerifyOtherChains(peer, verdict).FirstOrDefault(other => other.IsTrusted, verdict);
    }

    /// <summary>Tries alternative chains, because the runtime builds only one, while Go accepts any valid
    /// chain.</summary>
    private IEnumerable<Verdict> VerifyOtherChains(PeerCertificate peer, Verdict first)
    {
        if (first.HasOutdatedIssuer) yield return VerifyWithCurrentIssuers(peer);
        if (anchors is null) yield break;

        // Without key identifiers, OpenSSL tries only the first of several CAs with the same name.
        var namesakes = anchors.GroupBy(anchor => anchor.Subject).Where(group => group.Count() > 1);
        foreach (var anchor in namesakes.SelectMany(group => group))
        {
            var isNamedAsIssuer = peer.Sent.Append(peer.Leaf).Any(sent => sent.Issuer == anchor.Subject);
            if (!isNamedAsIssuer) continue;
            var alone = new CertificateTrust([anchor], purpose);
            yield return alone.Build(peer, alone.CreatePolicy());
        }
    }

    /// <summary>Verifies the chain again without the expired CA certificates. The runtime uses the peer's certificates
    /// only if the known ones give no chain, so an expired copy of a CA, among the anchors or in its cache, hides the
    /// renewed one that the peer sends.</summary>
    private Verdict VerifyWithCurrentIssuers(PeerCertificate peer)
    {
        var all = anchors ?? [.. ReadSystemStore(StoreName.Root), .. ReadSystemStore(StoreName.CertificateAuthority)];
        var current = new CertificateTrust([.. all.Where(IsCurrent)], purpose);
        var policy = current.CreatePolicy();
        // These become candidates for the chain, not anchors: Judge still requires one of the configured certificates.
        policy.CustomTrustStore.AddRange(peer.Sent.Where(sent => sent.Subject != sent.Issuer).ToArray());
        return current.Build(peer, policy);
    }

    private Verdict Build(PeerCertificate peer, X509ChainPolicy policy)
    {
        using var chain = new X509Chain { ChainPolicy = policy };
        policy.ExtraStore.AddRange(peer.Sent);
        try
        {
            var isValidToRoot = chain.Build(peer.Leaf);
            return Judge(peer, [.. chain.ChainElements], isValidToRoot);
        }
        catch (CryptographicException malformed)
        {
            return new Verdict($"it is malformed: {malformed.Message}");
        }
        finally
        {
            foreach (var element in chain.ChainElements) element.Certificate.Dispose();
        }
    }

    /// <param name="chain">The leaf comes first.</param>
    private Verdict Judge(PeerCertificate peer, List<X509ChainElement> chain, bool isValidToRoot)
    {
        var known = anchors ?? ReadSystemStore(StoreName.CertificateAuthority);
        // Equals would compare only the issuer and the serial number, which anyone can copy.
        var anchorIndex = chain.FindIndex(element => known.Any(
            trusted => trusted.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span)));
        var hasAnchor = anchorIndex >= 0;
        var path = hasAnchor ? chain[..(anchorIndex + 1)] : chain;
        var certificates = path.ConvertAll(element => element.Certificate);
        // Without configured anchors, the root of a valid chain is one of the system's.
        var isAnchored = hasAnchor || anchors is null;
        if (isValidToRoot && isAnchored) return JudgeValidPath(peer, certificates, known);

        // The runtime also fails a chain whose anchor is not a root, so only a defect up to the anchor counts.
        foreach (var element in path)
        {
            var defect = FindDefect(element, isIssuer: element != path[0]);
            if (defect is null) continue;
            return Reject(element.Certificate, defect) with
            {
                HasOutdatedIssuer = !certificates.Skip(1).All(IsCurrent),
            };
        }

        if (hasAnchor) return JudgeValidPath(peer, certificates, known);
        var last = chain[^1].Certificate;
        var problem = $"{CertificateText.Describe(chain[0].Certificate)} leads to the unknown issuer "
            + CertificateText.Quote(last.Issuer);
        return new Verdict(problem) { LacksIssuer = last.Subject != last.Issuer };
    }

    /// <summary>Rejects chains that the runtime accepts, but Go does not.</summary>
    /// <param name="path">The chain from the leaf to the anchor. The anchor's own signature is irrelevant.</param>
    private static Verdict JudgeValidPath(
        PeerCertificate peer, List<X509Certificate2> path, X509Certificate2Collection known)
    {
        var isServer = peer.Host.Length > 0;
        foreach (var (subject, issuer) in path.Zip(path.Skip(1)))
        {
            if (HasBrokenSignature(subject))
                return Reject(subject, "is signed with SHA-1, MD5 or an older hash: issue it again with SHA-256");
            if (HasWeakKey(issuer))
                return Reject(issuer, $"has an RSA key of less than {RsaBitsMin} bits: replace this CA");
            var isExcluded = isServer && NameConstraints.Exclude(issuer, peer.Host);
            if (isExcluded && !peer.HasAlternativeName(allowWildcards: false))
                return Reject(issuer, $"has name constraints that do not allow {CertificateText.Quote(peer.Host)}");
        }

        if (isServer && !peer.HasAlternativeName(allowWildcards: true))
        {
            return Reject(path[0], $"has {CertificateText.Quote(peer.Host)} only as its common name: issue it again "
                + "with that subject alternative name");
        }

        // The runtime also builds chains from the issuers that any .NET program of this user has once downloaded.
        foreach (var intermediate in path.Skip(1).SkipLast(1))
        {
            if (peer.Sent.Concat(known).Any(other => CanReplace(other, intermediate))) continue;
            return Reject(intermediate, "is an intermediate CA that was not sent") with { LacksIssuer = true };
        }

        return new Verdict(null) { ExpiresAt = path.Min(certificate => certificate.NotAfter) };
    }

    private static bool HasBrokenSignature(X509Certificate2 certificate)
    {
        var algorithm = certificate.SignatureAlgorithm.Value;
        if (algorithm != RsaPss) return BrokenSignatures.Contains(algorithm);
        // RSA-PSS names its hash in the parameter [0], which is absent for SHA-1 (RFC 4055).
        var fields = new AsnReader(certificate.RawDataMemory, AsnEncodingRules.BER).ReadSequence();
        fields.ReadEncodedValue();
        var identifier = fields.ReadSequence();
        identifier.ReadObjectIdentifier();
        var parameters = identifier.HasData ? identifier.ReadSequence() : identifier;
        return !parameters.HasData || parameters.PeekTag().TagValue != 0;
    }

    private static bool HasWeakKey(X509Certificate2 authority)
    {
        using var key = authority.GetRSAPublicKey();
        return key is not null && key.KeySize < RsaBitsMin;
    }

    private static Verdict Reject(X509Certificate2 certificate, string defect) =>
        new($"{CertificateText.Describe(certificate)} {defect}");

    /// <summary>Whether another certificate is a valid copy of the same CA. The runtime prefers cached issuers, so a
    /// chain can contain a different certificate of a CA than the one that the server sent.</summary>
    private static bool CanReplace(X509Certificate2 other, X509Certificate2 authority) =>
        other.Subject == authority.Subject && other.GetPublicKey().SequenceEqual(authority.GetPublicKey())
        && IsCurrent(other);

    private static bool IsCurrent(X509Certificate2 certificate)
    {
        var now = TimeProvider.System.GetUtcNow();
        return now >= certificate.NotBefore.ToUniversalTime() && now <= certificate.NotAfter.ToUniversalTime();
    }

    /// <summary>Returns what is wrong with one certificate of a chain, or null. OpenSSL checks signatures and
    /// constraints even in a chain without a root, but for the last certificate of such a chain it skips the dates and
    /// is lenient about the CA flag.</summary>
    private string? FindDefect(X509ChainElement element, bool isIssuer)
    {
        var certificate = element.Certificate;
        if (!IsCurrent(certificate)) return "is outside its validity period";
        var isAuthority = certificate.Extensions.OfType<X509BasicConstraintsExtension>()
            .Any(constraints => constraints.CertificateAuthority);
        if (isIssuer && !isAuthority) return "is not a CA, so it cannot issue certificates";
        var defect = element.ChainElementStatus.FirstOrDefault(status => (status.Status & ~UnknownIssuer) != 0);
        var role = purpose == ServerPurpose ? "server" : "client";
        return defect.Status switch
        {
            X509ChainStatusFlags.NoError => null,
            X509ChainStatusFlags.NotValidForUsage =>
                $"has a key usage that does not allow {role} certificates: issue it again with the usage {role}Auth",
            _ => $"is invalid: {defect.StatusInformation.TrimEnd('.')}",
        };
    }

    /// <summary>.NET puts the certificates of the system's bundle that are not roots into the store
    /// <see cref="StoreName.CertificateAuthority"/>.</summary>
    private static X509Certificate2Collection ReadSystemStore(StoreName name)
    {
        using var store = new X509Store(name, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        return store.Certificates;
    }

    private sealed record Verdict(string? Problem)
    {
        public bool IsTrusted => Problem is null;

        public bool LacksIssuer { get; init; }

        public bool HasOutdatedIssuer { get; init; }

        public DateTime ExpiresAt { get; init; }
    }
}
