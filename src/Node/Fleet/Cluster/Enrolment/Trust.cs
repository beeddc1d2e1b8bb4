using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Weir.Protocol.Cluster;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>Decides which writers a node trusts. It is derived from the node's own certificate, or from its join
/// token.</summary>
/// <param name="Cluster">The public part of the cluster's first key. It identifies the cluster permanently.</param>
/// <param name="Rotated">The current key; null when the first one has never been rotated.</param>
internal sealed record Trust(ByteString Cluster, Endorsement? Rotated = null)
{
    /// <summary>The number of key rotations so far.</summary>
    public int Generation => Rotated?.Generation ?? 0;

    /// <summary>A short name of the current key; "" for the first one.</summary>
    public string Fingerprint => Rotated is null ? "" : Convert.ToHexStringLower(Rotated.Signer.Span[..8]);

    public static Trust Of(TokenContent token) => new(token.Authority, token.Rotated);

    public static Trust Of(StoredMembership stored)
    {
        if (stored.Certificate.IsEmpty) return new Trust(stored.Authority);
        using var certificate = X509CertificateLoader.LoadCertificate(stored.Certificate.Span);
        return new Trust(stored.Authority, NodeCertificates.ReadEndorsement(certificate));
    }

    /// <summary>Whether the certificate belongs to a trusted writer. After a key rotation, the certificate must be
    /// signed with the new cluster key, unless the operator has confirmed that writer's id for the rotation. An id is
    /// derived from the writer's own key, so a confirmed writer can be trusted before it has the new cluster
    /// key.</summary>
    public bool IsWriter(X509Certificate2? shown) => NodeCertificates.Read(shown, Cluster) is { IsWriter: true } writer
        && (Rotated is null || Rotated.ConfirmedWriters.Contains(writer.Id)
            || NodeCertificates.IsEndorsed(shown!, Rotated.Signer));
}
