using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Decides whether a node may join, and notes the hosts whose token is no longer accepted.</summary>
internal sealed class EnrolmentCheck(Decisions decisions, TokenRegistry tokens, RefusedJoins refusedJoins)
{
    /// <returns>Null if the node may join.</returns>
    public Refusal? Check(EnrolmentRequest request, Authority authority, DateTimeOffset now) =>
        Refusals.OfProtocol(request.Protocol) ?? authority.CheckSignature(request.Token)
        ?? CheckNode(request, ReadKey(request)) ?? CheckToken(request, now);

    private Refusal? CheckNode(EnrolmentRequest request, PublicKey? key)
    {
        if (key is null) return Refusals.OfMalformed("malformed", "a node without a key");
        if (request.Name.Length is 0 or > NodeCertificates.NameLengthMax || request.Name.Any(char.IsControl))
        {
            return Refusals.Of("name", "the writer rejected the node name; set --cluster.node-name to 1 to "
                + $"{NodeCertificates.NameLengthMax} printable characters");
        }

        return decisions.IsRevoked(NodeCertificates.IdOf(key)) ? Refusals.Revoked : null;
    }

    /// <summary>Checks whether the token is revoked or expired. A host that is rejected here is reported in <c>weir
    /// status</c>. An outsider cannot cause such a report, because the token's signature has already been
    /// verified.</summary>
    private Refusal? CheckToken(EnrolmentRequest request, DateTimeOffset now)
    {
        var id = GetId(request.Token);
        var isRevoked = tokens.Find(id)?.IsRevoked == true;
        var refusal = isRevoked ? tokens.Check(id) : Authority.CheckExpiry(request.Token, now) ?? tokens.Check(id);
        if (refusal is not null && !request.Token.IsForWriters) refusedJoins.Add(request.Name, id, request.Token);
        return refusal;
    }

    public static string GetId(TokenContent token) => token.Id.Length > 0
        ? token.Id : TokenRegistry.GetUnnamedId(token.IsForWriters ? TokenRole.Writer : TokenRole.Host);

    public static PublicKey? ReadKey(EnrolmentRequest request)
    {
        try
        {
            return PublicKey.CreateFromSubjectPublicKeyInfo(request.PublicKey.Span, out _);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}
