using Grpc.Core;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Serves the gRPC calls about cluster decisions, the cluster key, and rerouting around an endpoint that
/// another writer cannot reach. Each call needs a writer's certificate.</summary>
/// <param name="self">The id of this writer.</param>
internal sealed class PeerService(
    string self, WriterDoor door, Decisions decisions, TokenRegistry tokens, DecisionSync sync, WriterKeys keys,
    KeyRotation rotation, Detours detours) : Peers.PeersBase
{
    public override async Task ReadDecisions(
        Hello request, IServerStreamWriter<DecisionPage> responseStream, ServerCallContext context)
    {
        door.RequireWriter(context);
        var isComplete = await sync.HasDecisionsAsync().WaitAsync(context.CancellationToken);
        foreach (var page in Decisions.Paginate(decisions.All))
        {
            await responseStream.WriteAsync(
                new DecisionPage { Writer = self, IsComplete = isComplete, Decisions = { page } },
                context.CancellationToken);
        }
    }

    public override Task<DecisionReceipt> MergeDecisions(ClusterDecisions request, ServerCallContext context)
    {
        door.RequireWriter(context);
        foreach (var decision in request.Decisions) decisions.Merge(decision);
        return Task.FromResult(new DecisionReceipt());
    }

    public override async Task<DecisionReceipt> AddToken(TokenRecord request, ServerCallContext context)
    {
        door.RequireWriter(context);
        await sync.Ready.WaitAsync(context.CancellationToken);
        try
        {
            var (isStored, unreached) = await sync.PublishAsync([tokens.Add(request)]);
            return new DecisionReceipt { IsStored = isStored, UnreachedWriters = { unreached } };
        }
        catch (InvalidDataException rejected)
        {
            return new DecisionReceipt { Problem = rejected.Message };
        }
    }

    public override Task<DetourAnswer> Detour(DetourRequest request, ServerCallContext context)
    {
        var writer = door.RequireWriter(context);
        return sync.Ready.IsCompleted
            ? detours.AnswerAsync(writer.Id, request, context.CancellationToken) : Task.FromResult(new DetourAnswer());
    }

    public override Task<ClusterKey> ReadKey(Hello request, ServerCallContext context)
    {
        // Read the key before checking the caller, so that a caller admitted under the old key cannot get the new one.
        var key = keys.Authority.Key;
        door.RequireWriter(context);
        return Task.FromResult(key);
    }

    public override Task<RotationAnswer> RotateKey(RotationOrder request, ServerCallContext context) =>
        door.RequireWriter(context).Id == self ? rotation.RunAsync(request, context.CancellationToken)
        : throw new RpcException(new Status(StatusCode.PermissionDenied, "this call needs the writer's own key"));
}
