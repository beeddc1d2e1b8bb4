using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Reads the chunks of one upload and reports their progress to the host. An upload may therefore take any
/// time, as long as its chunks keep arriving.</summary>
/// <param name="incarnation">The incarnation of the writer that has demanded the bytes.</param>
internal sealed class UploadReader(TimedCall<WriterMessage, HostMessage> host, ulong incarnation, TimeProvider time)
{
    private long _reportedAt = time.GetTimestamp();

    /// <returns>The next chunk, which is valid until the next read. Empty if the host has sent another kind of
    /// message.</returns>
    public async ValueTask<ByteString> ReadAsync()
    {
        var message = await host.ReceiveAsync();
        if (message.WantsReceipt || time.GetElapsedTime(_reportedAt) >= OfferLimits.HeartbeatEvery)
        {
            _reportedAt = time.GetTimestamp();
            await host.SendAsync(message.WantsReceipt
                ? new WriterMessage { Incarnation = incarnation, Receipt = true }
                : new WriterMessage { Incarnation = incarnation, Waits = true });
        }

        return message.Chunk;
    }
}
