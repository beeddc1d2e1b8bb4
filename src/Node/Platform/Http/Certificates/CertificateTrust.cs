using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Weir.Node.Platform.Http.Certificates;

/// <summary>The peer's certificate has no valid chain to a trust anchor.</summary>
internal sealed class UntrustedCertificateException(string message) : AuthenticationException(message);

/// <summary>Verifies the chains of peers, for clients and listeners. As in Go, every trusted certificate is an anchor,
/// while .NET accepts only a chain that ends in a root.</summary>
/// <param name="anchors">Null: those of the system.</param>
/// <param name="purpose">The extended key usage that the chain must allow; null for any.</param>
internal sealed class CertificateTrust(X509Certificate2Collection? anchors, string? purpose)
{
    public const string ServerPurpose = "1.3.6.1.5.5.7.3.1";
    public const string ClientPurpose = "1.3.6.1.5.5.7.3.2";

    private const X509ChainStatusFlags UnknownIssuer =
        X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>Well below the usual 10 s of a request, so that the error names the certificate.</summary>
    private static readonly TimeSpan DownloadTimeout = TimeSpan.FromSeconds(3);

    /// <summary>For the chain that the runtime builds before it calls a handshake's callback. By default, it would
    /// download issuers for that.</summary>
    public X509ChainPolicy CreatePolicy()
    {
        var policy = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            UrlRetrievalTimeout = DownloadTimeout,
        };
        if (purpose is not null) policy.ApplicationPolicy.Add(new Oid(purpose));
        if (anchors is null) return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(anchors);
        return policy;
    }

    /// <summary>Verifies a server against each of the trusts. Downloads issuers only if all fail without them.
    /// </summary>
    /// <param name="presented">The handshake's chain, which has the certificates that the peer sent.</param>
    /// <returns>When the verified chain expires.</returns>
    /// <exception cref="UntrustedCertificateException">No trust accepts it.</exception>
    public static DateTime VerifyServer(CertificateTrust[] trusts, X509Certificate2 leaf, X509Chain? presented)
    {
        var verdicts = Array.ConvertAll(trusts, trust => trust.Verify(leaf, presented, mayDownload: false));
        for (var i = 0; i < trusts.Length && !verdicts.Any(verdict => verdict.IsTrusted); i++)
        {
            var trust = trusts[i];
            if (verdicts[i].LacksIssuer)
                verdicts[i] = IssuerDownloads.Allow(() => trust.Verify(leaf, presented, mayDownload: true));
        }

        var best = verdicts.FirstOrDefault(verdict => verdict.IsTrusted, verdicts[0]);
        return best.IsTrusted ? best.ExpiresAt
            : throw new UntrustedCertificateException($"the server's certificate is not trusted: {best.Problem}");
    }

    /// <summary>Downloads nothing: a stranger must not make a listener fetch a URL.</summary>
    /// <returns>Why the client is rejected; null if it is trusted.</returns>
    public string? FindClientProblem(X509Certificate? certificate, X509Chain? presented)
    {
        const string Rejected = "the client's certificate is not trusted: ";
        if (certificate is not X509Certificate2 leaf) return Rejected + "none was presented";
        var verdict = Verify(leaf, presented, mayDownload: false);
        if (verdict.IsTrusted) return null;
        return Rejected + verdict.Problem + (verdict.LacksIssuer
            ? "; if that is an intermediate CA, append its certificate to the client's certificate file" : "");
    }

    private Verdict Verify(X509Certificate2 leaf, X509Chain? presented, bool mayDownload)
    {
        using var chain = new X509Chain { ChainPolicy = CreatePolicy() };
        chain.ChainPolicy.DisableCertificateDownloads = !mayDownload;
        if (presented is not null) chain.ChainPolicy.ExtraStore.AddRange(presented.ChainPolicy.ExtraStore);
        try
        {
            var isValidToRoot = chain.Build(leaf);
            return Judge([.. chain.ChainElements], isValidToRoot);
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
    private Verdict Judge(List<X509ChainElement> chain, bool isValidToRoot)
    {
        var known = anchors ?? ReadSystemIntermediates();
        // Equals would compare only the issuer and the serial number, which anyone can copy.
        var anchor = chain.FindIndex(element => known.Any(
            trusted => trusted.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span)));
        var path = anchor < 0 ? chain : chain[..(anchor + 1)];
        var accepted = new Verdict(null) { ExpiresAt = path.Min(element => element.Certificate.NotAfter) };
        if (isValidToRoot) return accepted;

        foreach (var element in path)
        {
            if (FindDefect(element, isIssuer: element != path[0]) is { } defect)
                return new Verdict($"{CertificateText.Describe(element.Certificate)} {defect}");
        }

        if (anchor >= 0) return accepted;
        var last = chain[^1].Certificate;
        var problem = $"{CertificateText.Describe(chain[0].Certificate)} leads to the unknown issuer "
            + CertificateText.Quote(last.Issuer);
        return new Verdict(problem) { LacksIssuer = last.Subject != last.Issuer };
    }

    /// <summary>OpenSSL checks signatures and constraints even in a chain without a root. For the last certificate of
    /// such a chain, it skips the dates and is lenient about the CA flag.</summary>
    private string? FindDefect(X509ChainElement element, bool isIssuer)
    {
        var certificate = element.Certificate;
        var now = TimeProvider.System.GetUtcNow();
        if (now < certificate.NotBefore.ToUniversalTime() || now > certificate.NotAfter.ToUniversalTime())
            return "is outside its validity period";
        var isAuthority = certificate.Extensions.OfType<X509BasicConstraintsExtension>()
            .Any(constraints => constraints.CertificateAuthority);
        if (isIssuer && !isAuthority) return "is not a CA, so it cannot issue certificates";
        var defect = element.ChainElementStatus.FirstOrDefault(status => (status.Status & ~UnknownIssuer) != 0);
        return defect.Status switch
        {
            X509ChainStatusFlags.NoError => null,
            X509ChainStatusFlags.NotValidForUsage =>
                $"has a key usage that does not allow {(purpose == ServerPurpose ? "server" : "client")} certificates",
            _ => $"is invalid: {defect.StatusInformation.TrimEnd('.')}",
        };
    }

    /// <summary>.NET puts the certificates of the system's bundle that are not roots into this store.</summary>
    private static X509Certificate2Collection ReadSystemIntermediates()
    {
        using var store = new X509Store(StoreName.CertificateAuthority, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        return store.Certificates;
    }

    private sealed record Verdict(string? Problem)
    {
        public bool IsTrusted => Problem is null;

        public bool LacksIssuer { get; init; }

        public DateTime ExpiresAt { get; init; }
    }
}
