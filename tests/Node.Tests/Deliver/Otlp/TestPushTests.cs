using System.IO.Compression;
using Weir.Node.Deliver.Otlp;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Pushing.Bodies;

namespace Weir.Node.Tests.Deliver.Otlp;

/// <summary>The two pushes that test a path, as an OTLP endpoint gets them.</summary>
public sealed class TestPushTests
{
    [Theory]
    [InlineData(OtlpCompression.Gzip)]
    [InlineData(OtlpCompression.Zlib)]
    public void The_empty_push_is_a_valid_stream_and_the_padding_does_not_compress(OtlpCompression compression)
    {
        var empty = OtlpBody.Unpack(PushBody.Empty.Pieces, compression, isFramed: false)!.Value;
        var padded = OtlpBody.Unpack(PaddedPush.Pieces, compression, isFramed: false)!.Value;

        using var packed = new MemoryStream([.. empty]);
        using Stream plain = compression == OtlpCompression.Gzip
            ? new GZipStream(packed, CompressionMode.Decompress) : new ZLibStream(packed, CompressionMode.Decompress);
        Assert.NotEqual(0, packed.Length);
        Assert.Equal(-1, plain.ReadByte());
        Assert.InRange(padded.Count, 9000, 16_000);
    }
}
