using Grpc.Core;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The gRPC service that accepts links from hosts and other writers.</summary>
internal sealed class LinkService(
    WriterDoor door, MessageRouter router, OpenLinks open, WriterCluster cluster, HostInventory inventory,
    RefusalEvents refusals, TimeProvider time) : Links.LinksBase
{
    /// <summary>A link is closed after this time. The node then reconnects, which is when its certificate is
    /// renewed.</summary>
    private static readonly TimeSpan LinkLife = TimeSpan.FromDays(7);

    /// <summary>How long the link of a host that has just stopped may take to end.</summary>
    private static readonly TimeSpan LinkEndWithin = TimeSpan.FromSeconds(2);

    public override async Task Attend(
        IAsyncStreamReader<LinkMessage> requestStream, IServerStreamWriter<LinkMessage> responseStream,
        ServerCallContext context)
    {
        var (http, superseded) = (context.GetHttpContext(), door.Superseded);
        var (caller, refusal) = door.Admit(http);
        using var call = new GrpcCall<LinkMessage, LinkMessage>(responseStream, requestStream);
        using var late = new CancellationTokenSource(OfferLimits.TurnMax, time);
        using var ended =
            CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, late.Token, superseded);
        try
        {
            if (caller is not null)
            {
                var hello = (await call.ReceiveAsync(ended.Token)).Hello;
                late.CancelAfter(LinkLife);
                if ((refusal = Refusals.OfHello(hello)) is null)
                {
                    await open.RunAsync(
                        caller.Id, end => router.ServeAsync(call, caller, hello, door.Renew(http), end), ended.Token);
                    return;
                }

                refusals.Refused(refusal, caller.Name);
            }

            await call.SendAsync(new LinkMessage { Refusal = refusal }, ended.Token);
        }
        catch (Exception broken) when (broken is CallException or OperationCanceledException)
        {
            // The node reconnects by itself.
        }
    }

    public override Task<Introduction> Introduce(Introduction request, ServerCallContext context)
    {
        door.RequireWriter(context);
        return Task.FromResult(cluster.Introductions.Answer(request));
    }

    public override Task<Refusal> Probe(Hello request, ServerCallContext context) =>
        Task.FromResult(door.Admit(context.GetHttpContext()).Refusal ?? Refusals.OfHello(request) ?? new Refusal());

    public override async Task<Refusal> Leave(Hello request, ServerCallContext context)
    {
        var (caller, refusal) = door.Admit(context.GetHttpContext());
        if (caller is not { IsWriter: false }) return refusal ?? new Refusal();
        if (await IsLinkedAsync(caller.Id, context.CancellationToken)) return Refusals.Twin;
        if (request.IsLeaveCheck) return new Refusal();
        inventory.Revoke(caller.Id, caller.Name);
        await cluster.FlushAsync();
        return new Refusal();
    }

    public override async Task<Refusal> ReportFailedStart(FailedStart request, ServerCallContext context)
    {
        var (caller, refusal) = door.Admit(context.GetHttpContext());
        if (caller is not { IsWriter: false }) return refusal ?? new Refusal();
        if (await IsLinkedAsync(caller.Id, context.CancellationToken)) return new Refusal();
        inventory.RecordFailedStart(caller.Id, request.Error);
        return new Refusal();
    }

    /// <summary>Whether the host's link is still open after a short wait. A host that leaves the cluster or reports a
    /// failed start is not running, so an open link then belongs to another host with a copy of its
    /// certificate.</summary>
    private async Task<bool> IsLinkedAsync(string node, CancellationToken cancel)
    {
        var ended = open.WhenEnded(node);
        await ended.WaitAsync(LinkEndWithin, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !ended.IsCompleted;
    }
}
