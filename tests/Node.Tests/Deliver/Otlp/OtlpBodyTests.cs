using System.IO.Compression;
using Weir.Node.Deliver.Otlp;
using Weir.Protocol.Otlp;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Destinations;

namespace Weir.Node.Tests.Deliver.Otlp;

public sealed class OtlpBodyTests
{
    [Theory]
    [InlineData(OtlpCompression.None, true)]
    [InlineData(OtlpCompression.None, false)]
    [InlineData(OtlpCompression.Gzip, true)]
    [InlineData(OtlpCompression.Gzip, false)]
    public void A_request_at_hand_is_sent_as_one_from_the_spool(OtlpCompression compression, bool isFramed)
    {
        var request = Enumerable.Range(0, 5_000).Select(i => (byte)(i / 7)).ToArray();
        var block = new byte[SnappyEncoder.MaxCompressedLength(request.Length)];
        var blockLength = new SnappyEncoder().Compress(request, block);

        var plain = OtlpBody.Pack([request.AsMemory(0, 10), request.AsMemory(10)], compression, isFramed);

        Assert.Equal(OtlpBody.Unpack([block.AsMemory(0, blockLength)], compression, isFramed)!.Value, plain);
    }

    [Theory]
    [InlineData(OtlpCompression.Gzip, 0)]
    [InlineData(OtlpCompression.Gzip, 1)]
    [InlineData(OtlpCompression.Gzip, 1024 * 1024)]
    [InlineData(OtlpCompression.Zlib, 1024 * 1024)]
    public void What_does_not_compress_has_room(OtlpCompression compression, int length)
    {
        var request = new byte[length];
        new Random(5).NextBytes(request);
        var block = new byte[SnappyEncoder.MaxCompressedLength(length)];
        var blockLength = new SnappyEncoder().Compress(request, block);

        var packed = OtlpBody.Unpack([block.AsMemory(0, blockLength)], compression, isFramed: true)!.Value;

        Assert.True(GrpcFrame.TryRead(packed, out var frame));
        Assert.Equal(new GrpcFrame(IsCompressed: true, (uint)(packed.Count - GrpcFrame.HeaderBytes)), frame);
        var body = new MemoryStream(packed[GrpcFrame.HeaderBytes..].ToArray());
        using Stream stream = compression == OtlpCompression.Gzip
            ? new GZipStream(body, CompressionMode.Decompress) : new ZLibStream(body, CompressionMode.Decompress);
        var unpacked = new MemoryStream();
        stream.CopyTo(unpacked);
        Assert.Equal(request, unpacked.ToArray());
    }
}
