using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Weir.Protocol.Checksums;

/// <summary>CRC-32C (Castagnoli), as iSCSI and ext4 use it. By instruction where the processor has one.</summary>
public static class Crc32C
{
    private const uint Polynomial = 0x82F63B78;
    private const int StripeWords = 2048;

    /// <summary>x to the power of the bits of a stripe: times this, a state is that after a stripe of zeros.</summary>
    private static readonly uint StripeShift = AppendZeros(1u << 31, StripeWords);

    /// <summary>Checksum of all bytes.</summary>
    public static uint Of(ReadOnlySpan<byte> bytes) => Append(0, bytes);

    /// <summary>Continues a checksum: the result is that of both parts in a row.</summary>
    /// <param name="checksum">Of what came before; 0 for nothing.</param>
    public static uint Append(uint checksum, ReadOnlySpan<byte> bytes)
    {
        var state = ~checksum;
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        for (; words.Length >= 3 * StripeWords; words = words[(3 * StripeWords)..]) state = AddStripes(state, words);
        foreach (var word in words) state = Add(state, word);
        foreach (var last in bytes[(bytes.Length & ~7)..]) state = BitOperations.Crc32C(state, last);
        return ~state;
    }

    /// <summary>Three at a time: the instruction takes three cycles, and another can begin in each.</summary>
    private static uint AddStripes(uint state, ReadOnlySpan<ulong> words)
    {
        uint second = 0, third = 0;
        ref var first = ref MemoryMarshal.GetReference(words[..(3 * StripeWords)]); // checked once
        for (nint i = 0; i < StripeWords; i++)
        {
            state = Add(state, Unsafe.Add(ref first, i));
            second = Add(second, Unsafe.Add(ref first, i + StripeWords));
            third = Add(third, Unsafe.Add(ref first, i + 2 * StripeWords));
        }

        return Multiply(Multiply(state, StripeShift) ^ second, StripeShift) ^ third;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint Add(uint state, ulong word) =>
        BitOperations.Crc32C(state, BitConverter.IsLittleEndian ? word : BinaryPrimitives.ReverseEndianness(word));

    private static uint AppendZeros(uint state, int words)
    {
        for (var i = 0; i < words; i++) state = Add(state, 0);
        return state;
    }

    /// <summary>Of polynomials, modulo <see cref="Polynomial"/>. The highest bit stands for 1.</summary>
    private static uint Multiply(uint left, uint right)
    {
        var product = 0u;
        for (; right != 0; right <<= 1)
        {
            product ^= left * (right >> 31);
            left = (left >> 1) ^ (Polynomial * (left & 1));
        }

        return product;
    }
}
