using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Weir.Node.Cluster.Enrolment;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Cluster.Writers;

/// <summary>Gives a certificate to a node that has a token.</summary>
internal sealed class EnrolmentService(
    WriterKeys keys, Decisions decisions, TokenRegistry tokens, HostInventory hosts, Directories directories,
    RefusalEvents refusals, IProcessLog log, TimeProvider time) : Enrolments.EnrolmentsBase
{
    public override Task<EnrolmentAnswer> Enrol(EnrolmentRequest request, ServerCallContext context)
    {
        var (now, from) = (time.GetUtcNow(), WriterDoor.AddressOf(context.GetHttpContext()));
        var (authority, key) = (keys.Authority, ReadKey(request));
        var refusal = Refusals.OfProtocol(request.Protocol) ?? authority.Check(request.Token, now)
            ?? tokens.Check(GetId(request.Token))
            ?? (key is null ? Refusals.OfMalformed("malformed", "a node without a key") : null)
            ?? (request.Name.Length is 0 or > NodeCertificates.NameLengthMax || request.Name.Any(char.IsControl)
                ? Refusals.Of("name", "the writer rejected the node name; set --cluster.node-name to 1 to "
                    + $"{NodeCertificates.NameLengthMax} printable characters") : null)
            ?? (decisions.IsRevoked(NodeCertificates.IdOf(key!)) ? Refusals.Revoked : null);
        if (refusal is not null)
        {
            refusals.Refused(refusal, from);
            return Task.FromResult(new EnrolmentAnswer { Refusal = refusal });
        }

        var grant = new Caller
        {
            Name = request.Name, IsWriter = request.Token.IsForWriters, Tenants = { request.Token.Tenants },
            Lifetime = request.Token.Lifetime,
        };
        var answer = new EnrolmentAnswer
        {
            Certificate = authority.Issue(key!, grant, now), Key = grant.IsWriter ? authority.Key : null,
            // The endpoints come with the first link, when the host has said what its own ones were.
            Directory = new FleetDirectory { Writers = { directories.For([]).Writers } },
        };
        if (!grant.IsWriter) hosts.Enrol(grant);
        log.Write(LogSeverity.Info, "cluster", grant.IsWriter ? "a writer has joined" : "a host has joined",
            new("node", grant.Id), new("name", grant.Name), new("from", from),
            new("token_name", tokens.Find(GetId(request.Token))!.Name));
        return Task.FromResult(answer);
    }

    private static string GetId(TokenContent token) => token.Id.Length > 0
        ? token.Id : TokenRegistry.GetUnnamedId(token.IsForWriters ? TokenRole.Writer : TokenRole.Host);

    private static PublicKey? ReadKey(EnrolmentRequest request)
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
