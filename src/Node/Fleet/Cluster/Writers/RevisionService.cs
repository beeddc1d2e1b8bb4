using Grpc.Core;
using Weir.Protocol.Cluster;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Serves the gRPC calls that change, store and fetch revisions. Each call needs a writer's certificate,
/// because a revision contains the files of all hosts, and a host may get only its own file.</summary>
internal sealed class RevisionService(
    WriterDoor door, RevisionStore store, RevisionSync sync, RolloutCoordinator coordinator) : Revisions.RevisionsBase
{
    public const int MessageBytesMax = 2 * Revision.BytesMax;

    public override async Task<ChangeAnswer> Change(ChangeRequest request, ServerCallContext context)
    {
        door.RequireWriter(context);
        if (request.WhatCase == ChangeRequest.WhatOneofCase.None)
            return new ChangeAnswer { Problem = "the coordinating writer does not support this change; upgrade it" };
        return await coordinator.ChangeAsync(request, context.CancellationToken)
            ?? throw new RpcException(new Status(StatusCode.Unavailable, "this writer is not the coordinator"));
    }

    public override async Task<RevisionName> Store(RevisionFiles request, ServerCallContext context)
    {
        door.RequireWriter(context);
        var revision = new Revision(request.Files);
        if (await store.AddAsync(revision) is { } error) throw new RpcException(new Status(StatusCode.Internal, error));
        sync.Wake();
        return new RevisionName { Id = revision.Id };
    }

    public override Task<RevisionFiles> Fetch(RevisionName request, ServerCallContext context)
    {
        door.RequireWriter(context);
        var revision = store.Find(request.Id)
            ?? throw new RpcException(new Status(StatusCode.NotFound, "this writer does not have the revision"));
        return Task.FromResult(new RevisionFiles { Files = { revision.Files } });
    }
}
