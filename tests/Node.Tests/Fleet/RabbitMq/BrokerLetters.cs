using Weir.Node.Tests.Fleet.Cluster;
using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;

namespace Weir.Node.Tests.Fleet.RabbitMq;

/// <summary>Dead letters as writers put them into the broker.</summary>
internal static class BrokerLetters
{
    /// <summary>One with one line.</summary>
    public static byte[] Refused(long number)
    {
        var line = "one line"u8.ToArray();
        var entry = PushRequestWriter.EntryBytes(1, line.Length, 0);
        var request = new byte[PushRequestWriter.StreamBytes(7, entry)];
        var header = PushRequestWriter.WriteStreamHeader(request, "{a=\"b\"}"u8, entry);
        PushRequestWriter.WriteEntry(request.AsSpan(header), 1, line, default);
        var block = new byte[SnappyEncoder.MaxCompressedLength(request.Length)];
        var length = new SnappyEncoder().Compress(request, block);
        return FragmentMessage.Write(
            new FragmentHeader
            {
                Kind = FragmentKind.LokiPush,
                PayloadLength = length,
                UncompressedLength = request.Length,
                EntryCount = 1,
                LineBytes = line.Length,
                TimestampMin = 1,
                TimestampMax = 1,
                PayloadChecksum = 0,
            },
            new FragmentFields
            {
                Node = "w", Destination = ClusterRig.Destination, Sequence = number, Endpoint = "loki", Reason = "test",
            },
            block.AsSpan(0, length));
    }
}
