using System.Buffers;

namespace Weir.Protocol.Snappy;

/// <summary>Reads raw Snappy blocks from anywhere, with Snappier. What it accepts is safe to join.</summary>
/// <seealso href="docs/decisions/0002-own-snappy-encoder.md"/>
public static unsafe class SnappyDecoder
{
    /// <summary>Largest uncompressed length accepted: 1 GiB. Callers with a tighter limit check it first.</summary>
    public const int UncompressedBytesMax = 1 << 30;

    /// <summary>By tag: the bytes that its element takes and yields. A table, because the kinds follow each other in
    /// no order that a processor could guess.</summary>
    private static readonly (byte Takes, byte Yields)[] Elements = [.. Enumerable.Range(0, 256).Select(Describe)];

    /// <summary>The length that the block states, before anything is trusted or allocated.</summary>
    /// <returns>False when the preamble is malformed or above <see cref="UncompressedBytesMax"/>.</returns>
    public static bool TryGetUncompressedLength(ReadOnlySpan<byte> block, out int length)
    {
        length = 0;
        if (!SnappyFormat.TryReadPreamble(block, out var stated, out _) || stated > UncompressedBytesMax) return false;

        length = (int)stated;
        return true;
    }

    /// <summary>Decompresses the whole block.</summary>
    /// <param name="destination">At least as long as the block states; bytes behind <paramref name="written"/> keep
    /// their values. On failure its content is undefined.</param>
    /// <returns>False when the block is malformed, does not yield exactly what it states, or does not fit.</returns>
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

    /// <summary>Whether the elements end with the body and yield exactly what is stated.</summary>
    /// <remarks>Snappier reads blocks as streams: it takes a last element that is cut short. Joined with another body,
    /// that element would take in the other's bytes.</remarks>
    internal static bool HasWholeElements(ReadOnlySpan<byte> body, uint stated)
    {
        var elements = Elements;
        long yielded = 0, at = 0;
        while (at < body.Length)
        {
            var (takes, yields) = elements[body[(int)at]];
            if (yields == 0)
            {
                // A long literal: its length stands behind the tag, minus one.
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

    /// <summary>Straight into the destination: for spans, Snappier would decode into a buffer of its own.</summary>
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
            // A copy reaches before the start of the block, or a piece follows when all is decoded.
            catch (Exception fault) when (fault is InvalidDataException or InvalidOperationException)
            {
                return false;
            }
        }
    }

    /// <summary>A pinned span as memory, and as a writer that has just this memory.</summary>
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
