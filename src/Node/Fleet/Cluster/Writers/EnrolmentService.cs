using Grpc.Core;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Issues a certificate to a node that presents a valid join token.</summary>
internal sealed class EnrolmentService(
    WriterKeys keys, EnrolmentCheck check, TokenRegistry tokens, HostInventory hosts, Directories directories,
    RefusalEvents refusals, IProcessLog log, TimeProvider time) : Enrolments.EnrolmentsBase
{
    public override Task<EnrolmentAnswer> Enrol(EnrolmentRequest request, ServerCallContext context)
    {
        var (now, from) = (time.GetUtcNow(), WriterDoor.AddressOf(context.GetHttpContext()));
        var authority = keys.Authority;
        var refusal = check.Check(request, authority, now);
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
        var directory = directories.For([]);
        var answer = new EnrolmentAnswer
        {
            Certificate = authority.Issue(EnrolmentCheck.ReadKey(request)!, grant, now),
            Key = grant.IsWriter ? authority.Key : null,
            // Omit the endpoints from the directory, which the host uses for routing. It gets them on its first link,
            // after it has reported the endpoints of its own configuration. The separate list below is only for the
            // advice that `weir cluster join` prints.
            Directory = new FleetDirectory { Writers = { directory.Writers } },
            Endpoints = { directory.Endpoints },
        };
        if (!grant.IsWriter) hosts.Enrol(grant);
        log.Write(LogSeverity.Info, "cluster", grant.IsWriter ? "a writer has joined" : "a host has joined",
            new("node", grant.Id), new("name", grant.Name), new("from", from),
            new("token_name", tokens.Find(EnrolmentCheck.GetId(request.Token))!.Name));
        return Task.FromResult(answer);
    }
}
