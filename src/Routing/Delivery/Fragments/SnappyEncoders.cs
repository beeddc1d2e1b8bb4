using System.Collections.Concurrent;
using Weir.Protocol.Collections;
using Weir.Protocol.Snappy;

namespace Weir.Routing.Delivery.Fragments;

/// <summary>A pool of Snappy encoders. Each holds a large table, so there are only as many as builders that run at
/// once.</summary>
internal sealed class SnappyEncoders
{
    private readonly ConcurrentBag<SnappyEncoder> _idle = [];

    /// <inheritdoc cref="SnappyEncoder.Compress"/>
    /// <returns>The compressed block, in an array from the shared pool. The caller returns the array.</returns>
    public ArraySegment<byte> Compress(ReadOnlySpan<byte> source, bool isLongMatched = false)
    {
        if (!_idle.TryTake(out var encoder)) encoder = new SnappyEncoder();
        var scratch = BufferPool.Rent(SnappyEncoder.MaxCompressedLength(source.Length));
        var length = encoder.Compress(source, scratch, isLongMatched);
        var block = BufferPool.Rent(length);
        scratch.AsSpan(0, length).CopyTo(block);
        BufferPool.Return(scratch);
        _idle.Add(encoder);
        return new ArraySegment<byte>(block, 0, length);
    }

    /// <summary>Compresses into a new array, for rare blocks that may be kept for a long time.</summary>
    public byte[] CompressToArray(ReadOnlySpan<byte> source)
    {
        var block = Compress(source);
        var copy = block.ToArray();
        BufferPool.Return(block.Array!);
        return copy;
    }
}
