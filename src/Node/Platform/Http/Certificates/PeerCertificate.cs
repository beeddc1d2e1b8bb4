using System.Security.Cryptography.X509Certificates;

namespace Weir.Node.Platform.Http.Certificates;

/// <summary>What a peer has presented in a handshake, and what Weir expects of it.</summary>
/// <param name="Handshake">The chain that the runtime has built before it calls the handshake's callback.</param>
internal sealed record PeerCertificate(X509Certificate2 Leaf, X509Chain? Handshake)
{
    /// <summary>The name that the leaf has matched; "" for a client.</summary>
    public string Host { get; init; } = "";

    /// <summary>For probes, which must fail where other clients do: no downloaded or cached issuer counts.</summary>
    public bool MustSendIssuers { get; init; }

    /// <summary>The certificates that the peer has sent along.</summary>
    public X509Certificate2Collection Sent => Handshake?.ChainPolicy.ExtraStore ?? [];

    public bool HasHostAsAlternativeName =>
        Uri.CheckHostName(Host) != UriHostNameType.Unknown
        && Leaf.MatchesHostname(Host, allowWildcards: true, allowCommonName: false);
}
