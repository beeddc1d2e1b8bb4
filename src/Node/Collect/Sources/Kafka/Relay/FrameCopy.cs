using System.Buffers.Binary;
using Weir.Node.OperatingSystem;
using Weir.Protocol.Collections;

namespace Weir.Node.Collect.Sources.Kafka.Relay;

/// <summary>Copies one Kafka response from a stream into a buffer, field by field, so that parts can be left out
/// without being stored.</summary>
/// <remarks>Every method throws <see cref="InvalidDataException"/> if a field does not fit into the response.</remarks>
/// <param name="unread">The size of the response after its correlation id.</param>
/// <param name="isFlexible">Whether the response has varint lengths and tagged fields (KIP-482).</param>
internal sealed class FrameCopy(Stream source, int unread, bool isFlexible, CancellationToken cancel) : IDisposable
{
    /// <summary>The size and the correlation id.</summary>
    public const int HeaderBytes = 8;

    private const int SkipBytes = 64 * 1024;
    private const int VarintBytesMax = 5;

    private readonly NativeBuffer _buffer = new((int)Math.Min((long)HeaderBytes + unread, int.MaxValue));

    /// <summary>The size of the copy, with its header. Lowering it discards the last fields.</summary>
    public int Length { get; set; } = HeaderBytes;

    public int Unread { get; private set; } = unread;

    public Memory<byte> GetFrom(int start) => _buffer.Memory[start..Length];

    public async ValueTask CopyAsync(int count)
    {
        Take(count);
        await source.ReadExactlyAsync(_buffer.Memory.Slice(Length, count), cancel);
        Length += count;
    }

    public async ValueTask SkipAsync(int count)
    {
        Take(count);
        var scratch = BufferPool.Rent(SkipBytes);
        for (; count > 0; count -= SkipBytes)
            await source.ReadExactlyAsync(scratch.AsMemory(0, Math.Min(count, SkipBytes)), cancel);
        BufferPool.Return(scratch);
    }

    /// <summary>Copies the length of an array, a string or a field of bytes.</summary>
    /// <param name="width">The size of the length in a response that is not flexible.</param>
    /// <returns>The length, or 0 for null.</returns>
    public async ValueTask<int> CopyLengthAsync(int width = sizeof(int))
    {
        if (isFlexible) return Math.Max(await CopyVarintAsync() - 1, 0);
        await CopyAsync(width);
        var field = GetFrom(Length - width).Span;
        var length = width == sizeof(short)
            ? BinaryPrimitives.ReadInt16BigEndian(field) : BinaryPrimitives.ReadInt32BigEndian(field);
        return Math.Max(length, 0);
    }

    /// <summary>Replaces a copied length with a smaller one. A varint keeps its width, which librdkafka
    /// accepts.</summary>
    public void SetLength(Range place, int length)
    {
        var field = _buffer.GetSpan()[place];
        if (!isFlexible)
        {
            BinaryPrimitives.WriteInt32BigEndian(field, length);
            return;
        }

        for (var i = 0; i < field.Length; i++) field[i] = (byte)(((length + 1) >> (7 * i)) | 0x80);
        field[^1] &= 0x7F;
    }

    /// <summary>Copies the tagged fields that end each structure of a flexible response.</summary>
    public async ValueTask CopyTagsAsync()
    {
        if (!isFlexible) return;
        for (var tags = await CopyVarintAsync(); tags > 0; tags--)
        {
            await CopyVarintAsync();
            await CopyAsync(await CopyVarintAsync());
        }
    }

    /// <summary>Fills in the header, and returns the whole copy.</summary>
    public ReadOnlyMemory<byte> Finish(int correlationId)
    {
        BinaryPrimitives.WriteInt32BigEndian(_buffer.GetSpan(), Length - sizeof(int));
        BinaryPrimitives.WriteInt32BigEndian(_buffer.GetSpan()[sizeof(int)..], correlationId);
        return GetFrom(0);
    }

    public void Dispose() => ((IDisposable)_buffer).Dispose();

    private async ValueTask<int> CopyVarintAsync()
    {
        var value = 0L;
        for (var i = 0; i < VarintBytesMax; i++)
        {
            await CopyAsync(1);
            var last = _buffer.GetSpan()[Length - 1];
            value |= (last & 0x7FL) << (7 * i);
            if (last < 0x80) return (int)Math.Min(value, int.MaxValue);
        }

        throw new InvalidDataException("a number in a fetch response is too long");
    }

    private void Take(int count)
    {
        if (count > Unread) throw new InvalidDataException("a fetch response ends within a field");
        Unread -= count;
    }
}
