using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Weir.Protocol.Checksums;

/// <summary>CRC-32C (Castagnoli), as used by iSCSI and ext4. Uses the processor's CRC instruction if there is
/// one.</summary>
public static class Crc32C
{
    private const uint Polynomial = 0x82F63B78;
    private const int StripeWords = 2048;

    /// <summary>The polynomial x^n, where n is the number of bits in a stripe (a block of <see cref="StripeWords"/>
    /// words). Multiplying a CRC state by it has the same effect as appending a stripe of zeros.</summary>
    private static readonly uint StripeShift = AppendZeros(1u << 31, StripeWords);

    public static uint Of(ReadOnlySpan<byte> bytes) => Append(0, bytes);

    /// <summary>Continues a checksum. The result is the checksum of the earlier bytes followed by
    /// <paramref name="bytes"/>.</summary>
    /// <param name="checksum">The checksum of the earlier bytes, or 0 if there are none.</param>
    public static uint Append(uint checksum, ReadOnlySpan<byte> bytes)
    {
        var state = ~checksum;
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        for (; words.Length >= 3 * StripeWords; words = words[(3 * StripeWords)..]) state = AddStripes(state, words);
        foreach (var word in words) state = Add(state, word);
        foreach (var last in bytes[(bytes.Length & ~7)..]) state = BitOperations.Crc32C(state, last);
        return ~state;
    }

    /// <summary>Processes three consecutive blocks (stripes) of words in parallel, because the CRC instruction has a
    /// latency of three cycles and a new one can start in each cycle.</summary>
    private static uint AddStripes(uint state, ReadOnlySpan<ulong> words)
    {
        uint second = 0, third = 0;
        // one bounds check for the whole loop
        ref var first = ref MemoryMarshal.GetReference(words[..(3 * StripeWords)]);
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

    /// <summary>Multiplies two polynomials modulo <see cref="Polynomial"/>. The highest bit stands for the constant
    /// term.</summary>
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
