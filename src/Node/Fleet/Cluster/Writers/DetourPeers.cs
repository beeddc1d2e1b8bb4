using Grpc.Core;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Sends detour requests over gRPC to the writers that have a link to this one. A detour request asks another
/// writer to test an endpoint that this writer cannot reach, and to serve its lanes instead.</summary>
internal sealed class DetourPeers(KnownWriters known, WriterCalls calls, TimeProvider time) : IDetourPeers
{
    private static readonly TimeSpan AnswerWithin = EndpointTest.Within + TimeSpan.FromSeconds(2);

    public IReadOnlyList<string> Addresses => [.. known.Linked.Select(writer => writer.Address)];

    public async Task<DetourAnswer> AskAsync(string address, DetourRequest request, CancellationToken cancel)
    {
        try
        {
            return await new Peers.PeersClient(calls.ChannelTo(address).Grpc).DetourAsync(
                request, deadline: (time.GetUtcNow() + AnswerWithin).UtcDateTime, cancellationToken: cancel);
        }
        catch (RpcException failure)
        {
            cancel.ThrowIfCancellationRequested();
            if (failure.StatusCode == StatusCode.DeadlineExceeded) calls.NoteTimeout(address);
            return new DetourAnswer();
        }
    }
}
