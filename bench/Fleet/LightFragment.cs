using System.Text;
using Google.Protobuf;
using Weir.Bench.Throughput;
using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;

namespace Weir.Bench.Fleet;

/// <summary>A few lines of one stream, as a host's spool has them.</summary>
internal sealed record LightFragment(ProposedFragment Proposed, ByteString Body)
{
    public const int Lines = 5;

    private static readonly ThreadLocal<SnappyEncoder> Encoder = new(() => new SnappyEncoder());

    /// <param name="time">When its lines were written.</param>
    public static LightFragment Create(long id, string host, LogLines lines, DateTime time)
    {
        var labels = Encoding.UTF8.GetBytes($$"""{host="{{host}}", job="bench"}""");
        var timestamp = (time - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        var entriesBytes = Lines * PushRequestWriter.EntryBytes(timestamp, FedFile.LineBytes, 0);
        var request = new byte[PushRequestWriter.StreamBytes(labels.Length, entriesBytes)];
        var length = PushRequestWriter.WriteStreamHeader(request, labels, entriesBytes);
        for (var i = 0; i < Lines; i++)
        {
            var line = Encoding.UTF8.GetBytes(lines.Next(id * Lines + i, time));
            length += PushRequestWriter.WriteEntry(request.AsSpan(length), timestamp, line, default);
        }

        var block = new byte[SnappyEncoder.MaxCompressedLength(length)];
        var body = block.AsMemory(0, Encoder.Value!.Compress(request.AsSpan(0, length), block));
        var contents = new Contents
        {
            UncompressedLength = length, Entries = Lines, LineBytes = Lines * FedFile.LineBytes,
            TimestampMin = timestamp, TimestampMax = timestamp,
        };
        var proposed = new ProposedFragment
        {
            Id = id, Length = body.Length, Checksum = Crc32C.Of(body.Span), Contents = contents,
        };
        return new LightFragment(proposed, UnsafeByteOperations.UnsafeWrap(body));
    }
}
