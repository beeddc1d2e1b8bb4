using System.Runtime.CompilerServices;

namespace Weir.Protocol.Snappy;

/// <summary>The raw Snappy block format: a varint length, then literals and copies that only look backwards.</summary>
internal static unsafe class SnappyFormat
{
    /// <summary>Longest preamble: a 32-bit length in groups of 7 bits.</summary>
    public const int PreambleBytesMax = 5;

    /// <summary>The element kind of a literal. The kind is in the two low bits of an element's tag.</summary>
    public const int Literal = 0;

    /// <summary>The longest literal whose length fits into its tag.</summary>
    public const int ShortLiteralMax = 60;

    /// <summary>A copy of 4 to 11 bytes with an 11-bit offset, encoded in 2 bytes.</summary>
    public const int CopyNear = 1;

    /// <summary>A copy of 1 to 64 bytes with a 16-bit offset, encoded in 3 bytes.</summary>
    public const int CopyFar = 2;

    /// <summary>A copy of 1 to 64 bytes with a 32-bit offset, encoded in 5 bytes. Weir's encoder never writes
    /// it.</summary>
    public const int CopyFarthest = 3;

    /// <summary>The number of bytes that one <see cref="Move"/> copies.</summary>
    public const int MoveBytes = 16;

    /// <summary>Copies 16 bytes with one load and one store.</summary>
    /// <remarks>This avoids <c>Vector128.Store</c>, because a method that calls it is not compiled ahead of time. The
    /// JIT's initial code for such a method takes twice as long for small blocks.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Move(byte* from, byte* to) => Unsafe.CopyBlockUnaligned(to, from, MoveBytes);

    /// <summary>Writes the length as a varint.</summary>
    /// <returns>Bytes written: 1 to 5.</returns>
    public static int WritePreamble(Span<byte> destination, uint length)
    {
        var written = 0;
        while (length >= 0x80)
        {
            destination[written++] = (byte)(length | 0x80);
            length >>= 7;
        }

        destination[written++] = (byte)length;
        return written;
    }

    /// <summary>Reads the varint length.</summary>
    /// <returns>False when it is cut short, longer than 5 bytes, or above 32 bits.</returns>
    public static bool TryReadPreamble(ReadOnlySpan<byte> block, out uint length, out int consumed)
    {
        length = 0;
        consumed = 0;
        ulong value = 0;
        for (var i = 0; i < block.Length && i < PreambleBytesMax; i++)
        {
            value |= (ulong)(block[i] & 0x7f) << (7 * i);
            if (block[i] >= 0x80) continue;
            if (value > uint.MaxValue) return false;

            length = (uint)value;
            consumed = i + 1;
            return true;
        }

        return false;
    }
}
