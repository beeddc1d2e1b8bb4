using System.Security.Cryptography.X509Certificates;

namespace Weir.Node.OperatingSystem.Http.Certificates;

/// <summary>The certificates that a peer has presented in a handshake, and the requirements that they must
/// meet.</summary>
/// <param name="Handshake">The chain that the runtime has built before it calls the handshake's callback.</param>
internal sealed record PeerCertificate(X509Certificate2 Leaf, X509Chain? Handshake)
{
    /// <summary>The name that the leaf has matched; "" for a client.</summary>
    public string Host { get; init; } = "";

    /// <summary>The additional certificates that the peer has sent with its leaf.</summary>
    public X509Certificate2Collection Sent => Handshake?.ChainPolicy.ExtraStore ?? [];

    /// <summary>Whether an alternative name of the leaf matches the host. The runtime also accepts the common name.
    /// </summary>
    public bool HasAlternativeName(bool allowWildcards)
    {
        if (Uri.CheckHostName(Host) != UriHostNameType.Unknown)
            return Leaf.MatchesHostname(Host, allowWildcards, allowCommonName: false);
        // MatchesHostname rejects a server_name that is no valid host name. As in Go, it must match literally.
        return Leaf.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .Any(names => names.EnumerateDnsNames().Contains(Host, StringComparer.OrdinalIgnoreCase));
    }
}
