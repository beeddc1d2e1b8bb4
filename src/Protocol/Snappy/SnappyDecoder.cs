using System.Buffers;

namespace Weir.Protocol.Snappy;

/// <summary>Decompresses untrusted raw Snappy blocks with Snappier. A block that passes is safe to join with others:
/// see <see cref="SnappyJoiner"/>.</summary>
/// <seealso href="docs/decisions/0002-own-snappy-encoder.md"/>
public static unsafe class SnappyDecoder
{
    /// <summary>Largest uncompressed length accepted: 1 GiB. Callers with a tighter limit check it first.</summary>
    public const int UncompressedBytesMax = 1 << 30;

    /// <summary>For each tag: how many input bytes its element occupies, and how many output bytes it yields. This is a
    /// table because branches on the element's kind would be unpredictable.</summary>
    private static readonly (byte Takes, byte Yields)[] Elements = [.. Enumerable.Range(0, 256).Select(Describe)];

    /// <summary>Reads the uncompressed length from the block's preamble, so that callers can check it before they
    /// allocate.</summary>
    /// <returns>False when the preamble is malformed or above <see cref="UncompressedBytesMax"/>.</returns>
    public static bool TryGetUncompressedLength(ReadOnlySpan<byte> block, out int length)
    {
        length = 0;
        if (!SnappyFormat.TryReadPreamble(block, out var stated, out _) || stated > UncompressedBytesMax) return false;

        length = (int)stated;
        return true;
    }

    /// <summary>Decompresses the whole block.</summary>
    /// <param name="destination">At least as long as the block's stated length. Bytes after <paramref name="written"/>
    /// are not changed. After a failure, the content is undefined.</param>
    /// <returns>False if the block is malformed, does not yield exactly its stated length, or does not fit.</returns>
    public static bool TryDecompress(ReadOnlySpan<byte> block, Span<byte> destination, out int written)
    {
        written = 0;
        if (!SnappyFormat.TryReadPreamble(block, out var stated, out var consumed)) return false;
        if (stated > UncompressedBytesMax || stated > destination.Length) return false;
        if (!HasWholeElements(block[consumed..], stated)) return false;
        if (stated > 0 && !TryDecode(block, destination[..(int)stated])) return false;

        written = (int)stated;
        return true;
    }

    /// <summary>Whether the last element ends exactly at the end of the body, and the elements yield exactly the stated
    /// length.</summary>
    /// <remarks>Snappier reads blocks as streams, and accepts a truncated last element. If such a body were joined with
    /// another, that element would consume the other body's bytes.</remarks>
    internal static bool HasWholeElements(ReadOnlySpan<byte> body, uint stated)
    {
        var elements = Elements;
        long yielded = 0, at = 0;
        while (at < body.Length)
        {
            var (takes, yields) = elements[body[(int)at]];
            if (yields == 0)
            {
                // A long literal: its length minus one follows the tag.
                if (body.Length - at < takes) return false;
                var length = 1L;
                for (var i = 1; i < takes; i++) length += (long)body[(int)at + i] << (8 * (i - 1));
                (at, yielded) = (at + length, yielded + length);
            }

            (at, yielded) = (at + takes, yielded + yields);
        }

        return at == body.Length && yielded == stated;
    }

    private static (byte Takes, byte Yields) Describe(int tag)
    {
        var length = (tag >> 2) + 1;
        return (tag & 3) switch
        {
            SnappyFormat.Literal when length > SnappyFormat.ShortLiteralMax =>
                ((byte)(1 + length - SnappyFormat.ShortLiteralMax), 0),
            SnappyFormat.Literal => ((byte)(1 + length), (byte)length),
            SnappyFormat.CopyNear => (2, (byte)(((tag >> 2) & 7) + 4)),
            SnappyFormat.CopyFar => (3, (byte)length),
            _ => (5, (byte)length),
        };
    }

    private static bool TryDecode(ReadOnlySpan<byte> block, Span<byte> destination)
    {
        fixed (byte* input = block)
            return TryDecode(new ReadOnlySequence<byte>(new PinnedBytes(input, block.Length).Memory), destination);
    }

    /// <summary>Decodes directly into the destination. Snappier's overload for spans would decode into a buffer of its
    /// own first.</summary>
    internal static bool TryDecode(in ReadOnlySequence<byte> block, Span<byte> destination)
    {
        fixed (byte* output = destination)
        {
            try
            {
                var target = new PinnedBytes(output, destination.Length);
                Snappier.Snappy.Decompress(block, target);
                return target.IsFull;
            }
            // Snappier throws if a copy refers to data before the start of the block, or if input follows the complete
            // block.
            catch (Exception fault) when (fault is InvalidDataException or InvalidOperationException)
            {
                return false;
            }
        }
    }

    /// <summary>Exposes a pinned span as memory, and as a buffer writer that cannot grow beyond that span.</summary>
    private sealed class PinnedBytes(byte* start, int length) : MemoryManager<byte>, IBufferWriter<byte>
    {
        private int _written;

        public bool IsFull => _written == length;

        public override Span<byte> GetSpan() => new(start, length);

        public override MemoryHandle Pin(int elementIndex = 0) => new(start + elementIndex);

        public override void Unpin()
        {
        }

        void IBufferWriter<byte>.Advance(int count) => _written += count;

        Memory<byte> IBufferWriter<byte>.GetMemory(int sizeHint) => Memory[_written..];

        Span<byte> IBufferWriter<byte>.GetSpan(int sizeHint) => GetSpan()[_written..];

        protected override void Dispose(bool disposing)
        {
        }
    }
}
