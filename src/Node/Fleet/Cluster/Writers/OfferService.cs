using Google.Protobuf;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The gRPC service that receives the offers of hosts.</summary>
/// <remarks>It binds the method of <c>offers.proto</c> itself, to read with <see cref="HostMessageReader"/>.</remarks>
internal sealed class OfferService(WriterDoor door, Intake intake, Task ready) : IServiceMethodProvider<OfferService>
{
    private static readonly Method<HostMessageReader.Received, WriterMessage> Method = new(
        MethodType.DuplexStreaming, Offers.Descriptor.FullName, nameof(Offers.OffersClient.Offer),
        HostMessageReader.Marshaller,
        Marshallers.Create<WriterMessage>(message => message.ToByteArray(), WriterMessage.Parser.ParseFrom));

    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<OfferService> context) =>
        context.AddDuplexStreamingMethod(Method, [], (_, reader, writer, call) => TakeAsync(reader, writer, call));

    private async Task TakeAsync(
        IAsyncStreamReader<HostMessageReader.Received> reader, IServerStreamWriter<WriterMessage> writer,
        ServerCallContext context)
    {
        await ready.WaitAsync(context.CancellationToken);
        var superseded = door.Superseded;
        var (caller, refusal) = door.Admit(context.GetHttpContext());
        if (caller is null)
        {
            await writer.WriteAsync(new WriterMessage { Refusal = refusal });
            return;
        }

        using var call = new GrpcCall<WriterMessage, HostMessage>(writer, new HostMessageReader(reader));
        await OfferCall.RunAsync(call, caller, intake, context.CancellationToken, superseded);
    }
}
