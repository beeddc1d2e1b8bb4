using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Weir.Protocol.Checksums;

/// <summary>CRC-32C (Castagnoli), as used by iSCSI and ext4. Uses the processor's CRC instruction if there is
/// one.</summary>
public static class Crc32C
{
    public static uint Of(ReadOnlySpan<byte> bytes) => Append(0, bytes);

    /// <summary>Continues a checksum. The result is the checksum of the earlier bytes followed by
    /// <paramref name="bytes"/>.</summary>
    /// <param name="checksum">The checksum of the earlier bytes, or 0 if there are none.</param>
    public static uint Append(uint checksum, ReadOnlySpan<byte> bytes)
    {
        var state = ~checksum;
        foreach (var word in MemoryMarshal.Cast<byte, ulong>(bytes))
        {
            var littleEndian = BitConverter.IsLittleEndian ? word : BinaryPrimitives.ReverseEndianness(word);
            state = BitOperations.Crc32C(state, littleEndian);
        }

        foreach (var last in bytes[(bytes.Length & ~7)..]) state = BitOperations.Crc32C(state, last);
        return ~state;
    }
}
