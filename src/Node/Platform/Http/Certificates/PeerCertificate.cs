using System.Security.Cryptography.X509Certificates;

namespace Weir.Node.Platform.Http.Certificates;

/// <summary>The certificates that a peer has presented in a handshake, and the requirements that they must
/// meet.</summary>
/// <param name="Handshake">The chain that the runtime has built before it calls the handshake's callback.</param>
internal sealed record PeerCertificate(X509Certificate2 Leaf, X509Chain? Handshake)
{
    /// <summary>The name that the leaf has matched; "" for a client.</summary>
    public string Host { get; init; } = "";

    /// <summary>Whether downloaded or cached issuers are disregarded. Probes set this, because they must fail where
    /// other clients would.</summary>
    public bool MustSendIssuers { get; init; }

    /// <summary>The additional certificates that the peer has sent with its leaf.</summary>
    public X509Certificate2Collection Sent => Handshake?.ChainPolicy.ExtraStore ?? [];

    /// <summary>Whether the leaf lists the host itself, so that OpenSSL has applied the name constraints to it. A
    /// wildcard does not count, because OpenSSL accepts one that covers an excluded name.</summary>
    public bool HasHostAsAlternativeName =>
        Uri.CheckHostName(Host) != UriHostNameType.Unknown
        && Leaf.MatchesHostname(Host, allowWildcards: false, allowCommonName: false);
}
