using Grpc.Core;
using Weir.Node.Cluster.Hosts;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Cluster.Writers;

/// <summary>Takes the offers of hosts.</summary>
internal sealed class OfferService(WriterDoor door, Intake intake, Task ready) : Offers.OffersBase
{
    public override async Task Offer(
        IAsyncStreamReader<HostMessage> requestStream, IServerStreamWriter<WriterMessage> responseStream,
        ServerCallContext context)
    {
        await ready;
        var (caller, refusal) = door.Admit(context.GetHttpContext());
        if (caller is null)
        {
            await responseStream.WriteAsync(new WriterMessage { Refusal = refusal });
            return;
        }

        using var call = new GrpcCall<WriterMessage, HostMessage>(responseStream, requestStream);
        await OfferCall.RunAsync(call, caller, intake, context.CancellationToken);
    }
}
