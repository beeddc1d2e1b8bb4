using Grpc.Core;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Cluster.Writers;

/// <summary>The calls about decisions. Each needs a writer's certificate.</summary>
/// <param name="self">The id of this writer.</param>
internal sealed class PeerService(
    string self, WriterDoor door, Decisions decisions, TokenRegistry tokens, DecisionSync sync) : Peers.PeersBase
{
    /// <summary>Decisions in one message: about 30 KiB of enrolments.</summary>
    private const int PageMax = 500;

    public override async Task ReadDecisions(
        Hello request, IServerStreamWriter<DecisionPage> responseStream, ServerCallContext context)
    {
        RequireWriter(context);
        var isComplete = await sync.HasDecisionsAsync().WaitAsync(context.CancellationToken);
        foreach (var page in decisions.All.Chunk(PageMax).DefaultIfEmpty([]))
        {
            await responseStream.WriteAsync(
                new DecisionPage { Writer = self, IsComplete = isComplete, Decisions = { page } },
                context.CancellationToken);
        }
    }

    public override Task<DecisionReceipt> MergeDecisions(ClusterDecisions request, ServerCallContext context)
    {
        RequireWriter(context);
        foreach (var decision in request.Decisions) decisions.Merge(decision);
        return Task.FromResult(new DecisionReceipt());
    }

    public override async Task<DecisionReceipt> AddToken(TokenRecord request, ServerCallContext context)
    {
        RequireWriter(context);
        await sync.Ready.WaitAsync(context.CancellationToken);
        try
        {
            return new DecisionReceipt { IsStored = (await sync.PublishAsync([tokens.Add(request)])).IsStored };
        }
        catch (InvalidDataException rejected)
        {
            return new DecisionReceipt { Problem = rejected.Message };
        }
    }

    private void RequireWriter(ServerCallContext context)
    {
        if (door.Admit(context.GetHttpContext()).Caller is not { IsWriter: true })
            throw new RpcException(new Status(StatusCode.PermissionDenied, "this call needs a writer's certificate"));
    }
}
