using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Weir.Protocol.Snappy;

/// <summary>Compresses to the raw Snappy block format. An instance is meant to be reused, and is not
/// thread-safe.</summary>
/// <remarks>
/// Allocates nothing after construction. The same input always gives the same bytes, whatever was compressed before.
/// Unlike libsnappy it does not restart at every 64 KiB: the table keeps the low 16 bits of positions, which is all
/// that a 16-bit copy offset can reach, so the window slides over the whole input.
/// </remarks>
/// <seealso href="docs/decisions/0002-own-snappy-encoder.md"/>
public sealed unsafe class SnappyEncoder
{
    /// <summary>The maximum input for one block: 1 GiB, so that size calculations cannot overflow.</summary>
    public const int SourceBytesMax = 1 << 30;

    // The hash table has 2^15 entries of 2 bytes. On JSON logs, that is as fast as 2^14 entries and compresses 0.7 %
    // better. 2^16 gains another 0.4 %, but is slower.
    private const int TableBits = 15;

    // This many bytes at the end of the input are not searched for matches, so that the search can read 8 bytes without
    // a bounds check.
    private const int TailBytes = 16;

    private const int CopyBytesMax = 64;
    private const int NearLengthMax = 11;
    private const int NearOffsetEnd = 2048;
    private const int StrideMax = 64 << StrideShift;
    private const int StrideShift = 5;

    // The match search starts with a step of two bytes. On JSON logs, that takes a fifth less time for 1 % more output.
    // A match that begins at a skipped byte is found one byte later, and extended backwards.
    private const int StrideMin = 2 << StrideShift;

    // Masks that select how many bytes are hashed to find a match. Hashing six bytes makes compression a third faster
    // than hashing four, because it skips short chance matches, which are rarely worth encoding as a copy.
    private const ulong SixBytes = 0xFFFF_FFFF_FFFF;
    private const ulong EightBytes = ulong.MaxValue;

    private readonly ushort[] _table = GC.AllocateUninitializedArray<ushort>(1 << TableBits);

    /// <summary>The maximum size of the block for a source of this length, including the encoder's scratch
    /// space.</summary>
    /// <exception cref="ArgumentOutOfRangeException">Negative or above <see cref="SourceBytesMax"/>.</exception>
    public static int MaxCompressedLength(int sourceLength)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(sourceLength);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(sourceLength, SourceBytesMax);

        // The same bound as libsnappy's. A literal adds at most 5 bytes, and each literal but the first follows a copy,
        // which saves at least one. The 32 bytes cover the preamble and the overrun of 16-byte moves.
        return 32 + sourceLength + sourceLength / 6;
    }

    /// <summary>Compresses all of <paramref name="source"/> into one block, preamble included.</summary>
    /// <param name="destination">At least <see cref="MaxCompressedLength"/> bytes. Bytes after the result may be
    /// overwritten.</param>
    /// <param name="isLongMatched">Whether to look for matches of 8 bytes. For trace spans, this takes a seventh less
    /// time and 5 % fewer bytes. For text, it takes up to a tenth more bytes.</param>
    /// <returns>Bytes of the block.</returns>
    /// <exception cref="ArgumentException">The destination is too small.</exception>
    public int Compress(ReadOnlySpan<byte> source, Span<byte> destination, bool isLongMatched = false)
    {
        if (destination.Length < MaxCompressedLength(source.Length))
            throw new ArgumentException("The destination is smaller than MaxCompressedLength.", nameof(destination));

        var preamble = SnappyFormat.WritePreamble(destination, (uint)source.Length);
        if (source.IsEmpty) return preamble;

        Array.Clear(_table);
        fixed (byte* input = source, output = destination)
        fixed (ushort* table = _table)
        {
            var end = CompressBody(
                input, source.Length, output + preamble, table, isLongMatched ? EightBytes : SixBytes);
            return (int)(end - output);
        }
    }

    private static byte* CompressBody(byte* input, int length, byte* output, ushort* table, ulong hashed)
    {
        var end = input + length;
        var literal = input;
        if (length > TailBytes)
        {
            var limit = end - TailBytes;
            var next = input + 1;
            while (true)
            {
                var position = FindMatch(input, next, limit, table, hashed, out var candidate);
                if (position == null) break;

                while (position > literal && candidate > input && position[-1] == candidate[-1])
                {
                    position--;
                    candidate--;
                }

                output = WriteShortOrLongLiteral(output, literal, position);
                do
                {
                    var matched = MatchLength(position + 4, candidate + 4, end) + 4;
                    output = WriteCopy(output, (uint)(position - candidate), matched);
                    position += matched;
                    literal = position;
                    if (position >= limit) goto tail;
                }
                while (TryMatchHere(input, position, table, hashed, out candidate));

                next = position + 1;
            }
        }

    tail:
        return literal < end ? WriteLiteral(output, literal, (int)(end - literal)) : output;
    }

    /// <summary>Searches for 4 equal bytes at most 64 KiB back. The step grows the longer no match is found.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static byte* FindMatch(
        byte* input, byte* position, byte* limit, ushort* table, ulong hashed, out byte* candidate)
    {
        var stride = StrideMin;
        while (position < limit)
        {
            var bytes = Unsafe.ReadUnaligned<ulong>(position);
            ref var slot = ref table[Hash(bytes & hashed)];
            var offset = (ushort)((uint)(position - input) - slot);
            slot = (ushort)(position - input);
            candidate = position - offset;
            if (Unsafe.ReadUnaligned<uint>(candidate) == (uint)bytes && offset != 0) return position;

            position += stride >> StrideShift;
            stride = Math.Min(stride + 1, StrideMax);
        }

        candidate = null;
        return null;
    }

    /// <summary>Called after a copy. Adds the previous position to the hash table, and checks whether another match
    /// starts immediately.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryMatchHere(
        byte* input, byte* position, ushort* table, ulong hashed, out byte* candidate)
    {
        var bytes = Unsafe.ReadUnaligned<ulong>(position - 1);
        var here = (uint)(position - input);
        table[Hash(bytes & hashed)] = (ushort)(here - 1);
        bytes = Unsafe.ReadUnaligned<ulong>(position);
        ref var slot = ref table[Hash(bytes & hashed)];
        var offset = (ushort)(here - slot);
        slot = (ushort)here;
        candidate = position - offset;
        return Unsafe.ReadUnaligned<uint>(candidate) == (uint)bytes && offset != 0;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static nuint Hash(ulong bytes) => (nuint)(bytes * 0x9E3779B97F4A7C15 >> (64 - TableBits));

    /// <summary>Counts the equal bytes at the two positions, stopping at <paramref name="end"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int MatchLength(byte* position, byte* candidate, byte* end)
    {
        var start = position;
        while (position <= end - sizeof(ulong))
        {
            var difference = Unsafe.ReadUnaligned<ulong>(position) ^ Unsafe.ReadUnaligned<ulong>(candidate);
            if (difference != 0)
                return (int)(position - start) + (BitOperations.TrailingZeroCount(difference) >> 3);

            position += sizeof(ulong);
            candidate += sizeof(ulong);
        }

        while (position < end && *position == *candidate)
        {
            position++;
            candidate++;
        }

        return (int)(position - start);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static byte* WriteShortOrLongLiteral(byte* output, byte* literal, byte* position)
    {
        var length = (int)(position - literal);
        if (length > SnappyFormat.ShortLiteralMax) return WriteLiteral(output, literal, length);
        if (length == 0) return output;

        // Copy the literal in 16-byte moves. They may run past its end, because the source has TailBytes after it and
        // the output has scratch space.
        *output = (byte)((length - 1) << 2);
        SnappyFormat.Move(literal, output + 1);
        for (var moved = SnappyFormat.MoveBytes; moved < length; moved += SnappyFormat.MoveBytes)
            SnappyFormat.Move(literal + moved, output + 1 + moved);
        return output + 1 + length;
    }

    private static byte* WriteLiteral(byte* output, byte* literal, int length)
    {
        var stated = (uint)length - 1;
        if (length <= SnappyFormat.ShortLiteralMax)
        {
            *output++ = (byte)(stated << 2);
        }
        else
        {
            var bytes = (BitOperations.Log2(stated) >> 3) + 1;
            *output++ = (byte)((SnappyFormat.ShortLiteralMax - 1 + bytes) << 2);
            Span<byte> field = stackalloc byte[sizeof(uint)];
            BinaryPrimitives.WriteUInt32LittleEndian(field, stated);
            field[..bytes].CopyTo(new Span<byte>(output, bytes));
            output += bytes;
        }

        Buffer.MemoryCopy(literal, output, length, length);
        return output + length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static byte* WriteCopy(byte* output, uint offset, int length)
    {
        // Split a long match into 64-byte copies, but leave at least 4 bytes for the last one: the two-byte form of a
        // copy needs that length.
        while (length >= CopyBytesMax + 4)
        {
            output = WriteCopyFar(output, offset, CopyBytesMax);
            length -= CopyBytesMax;
        }

        if (length > CopyBytesMax)
        {
            output = WriteCopyFar(output, offset, CopyBytesMax - 4);
            length -= CopyBytesMax - 4;
        }

        if (length > NearLengthMax || offset >= NearOffsetEnd) return WriteCopyFar(output, offset, length);

        output[0] = (byte)(SnappyFormat.CopyNear | ((length - 4) << 2) | (int)((offset >> 8) << 5));
        output[1] = (byte)offset;
        return output + 2;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static byte* WriteCopyFar(byte* output, uint offset, int length)
    {
        // One 4-byte store writes the three bytes. The fourth byte is overwritten later, or lies in the scratch space.
        Unsafe.WriteUnaligned(output, (uint)(SnappyFormat.CopyFar | ((length - 1) << 2)) | (offset << 8));
        return output + 3;
    }
}
