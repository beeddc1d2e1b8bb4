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

    // The loop inlines everything that it uses. With a call in it, the compiler keeps the positions on the stack.
    private static byte* CompressBody(byte* input, int length, byte* output, ushort* table, ulong hashed)
    {
        var end = input + length;
        var limit = input + Math.Max(0, length - TailBytes);
        var literal = input;
        while (true)
        {
            // Search for a match. The step grows the longer none is found.
            var position = literal + 1;
            byte* candidate;
            for (nint stride = StrideMin; ;)
            {
                if (position >= limit) goto tail;
                if (TryMatch(input, position, table, hashed, out candidate)) break;
                position += stride >> StrideShift;
                if (stride < StrideMax) stride++;
            }

            while (position > literal && candidate > input && position[-1] == candidate[-1])
            {
                position--;
                candidate--;
            }

            output = WriteInnerLiteral(output, literal, (int)(position - literal));
            do
            {
                var matched = MatchLength(position + 4, candidate + 4, end) + 4;
                output = WriteCopy(output, (uint)(position - candidate), matched);
                position += matched;
                literal = position;
                if (position >= limit) goto tail;
                table[Hash(Unsafe.ReadUnaligned<ulong>(position - 1) & hashed)] = (ushort)(position - input - 1);
            }
            while (TryMatch(input, position, table, hashed, out candidate));
        }

    tail:
        return literal < end ? WriteLastLiteral(output, literal, (int)(end - literal)) : output;
    }

    /// <summary>Adds a position to the hash table, and checks whether its first 4 bytes equal those of the position
    /// that it replaces, which is at most 64 KiB back.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryMatch(byte* input, byte* position, ushort* table, ulong hashed, out byte* candidate)
    {
        var bytes = Unsafe.ReadUnaligned<ulong>(position);
        ref var slot = ref table[Hash(bytes & hashed)];
        var offset = (ushort)((uint)(position - input) - slot);
        slot = (ushort)(position - input);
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

    /// <summary>Writes a literal that a copy follows, in 16-byte moves. They may run past its end, because the source
    /// has <see cref="TailBytes"/> after it and the output has scratch space.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static byte* WriteInnerLiteral(byte* output, byte* literal, int length)
    {
        if (length == 0) return output;
        output = WriteLiteralHeader(output, length);
        SnappyFormat.Move(literal, output);
        for (nint moved = SnappyFormat.MoveBytes; moved < length; moved += SnappyFormat.MoveBytes)
            SnappyFormat.Move(literal + moved, output + moved);
        return output + length;
    }

    private static byte* WriteLastLiteral(byte* output, byte* literal, int length)
    {
        output = WriteLiteralHeader(output, length);
        Buffer.MemoryCopy(literal, output, length, length);
        return output + length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static byte* WriteLiteralHeader(byte* output, int length)
    {
        var stated = (uint)length - 1;
        if (length <= SnappyFormat.ShortLiteralMax)
        {
            *output = (byte)(stated << 2);
            return output + 1;
        }

        // The length takes 1 to 4 bytes. The literal overwrites the others.
        var bytes = (BitOperations.Log2(stated) >> 3) + 1;
        *output = (byte)((SnappyFormat.ShortLiteralMax - 1 + bytes) << 2);
        Unsafe.WriteUnaligned(output + 1, stated);
        return output + 1 + bytes;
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

        // Choose the form without a branch, which the processor could not predict. The mask is -1 if the copy is both
        // short and near, and otherwise 0. In both forms, the low byte of the offset follows the tag.
        var nearMask = ((length - NearLengthMax - 1) & ((int)offset - NearOffsetEnd)) >> 31;
        var nearTag = SnappyFormat.CopyNear | ((length - 4) << 2) | (int)(offset >> 8 << 5);
        var tag = (nearTag & nearMask) | (GetFarTag(length) & ~nearMask);
        Unsafe.WriteUnaligned(output, (uint)tag | (offset << 8));
        return output + 3 + nearMask;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static byte* WriteCopyFar(byte* output, uint offset, int length)
    {
        // One 4-byte store writes the three bytes. The fourth byte is overwritten later, or lies in the scratch space.
        Unsafe.WriteUnaligned(output, (uint)GetFarTag(length) | (offset << 8));
        return output + 3;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int GetFarTag(int length) => SnappyFormat.CopyFar | ((length - 1) << 2);
}
