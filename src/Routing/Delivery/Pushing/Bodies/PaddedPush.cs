using Weir.Protocol.Protobuf;
using Weir.Protocol.Snappy;

namespace Weir.Routing.Delivery.Pushing.Bodies;

/// <summary>A request without entries that is padded to fill several network packets, also after compression. Endpoint
/// tests send it to detect a path that drops large packets because of its MTU.</summary>
internal static class PaddedPush
{
    /// <summary>The size of the padding, which exceeds a jumbo frame of 9,000 bytes.</summary>
    private const int PaddingBytes = 12 * 1024;

    /// <summary>A field number that no supported protocol uses, so all servers skip it.</summary>
    private const int PaddingField = 2047;

    public static IReadOnlyList<ReadOnlyMemory<byte>> Pieces { get; } = [Encode()];

    private static ReadOnlyMemory<byte> Encode()
    {
        var padding = new byte[PaddingBytes];
        new Random(1).NextBytes(padding);
        var request = new FieldBuffer();
        request.Bytes(PaddingField, padding);

        var block = new byte[SnappyEncoder.MaxCompressedLength(request.Written.Length)];
        return block.AsMemory(0, new SnappyEncoder().Compress(request.Written, block));
    }
}
