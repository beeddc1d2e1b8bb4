using System.Numerics;
using System.Runtime.CompilerServices;

namespace Weir.Protocol.Protobuf;

/// <summary>The variable-length integers of Protocol Buffers: 7 bits per byte, least significant first.</summary>
public static class Varint
{
    /// <summary>Longest form of a 64-bit value.</summary>
    public const int BytesMax = 10;

    /// <returns>Bytes that the value takes: 1 to 10.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Bytes(ulong value) => (BitOperations.Log2(value | 1) * 9 + 73) >> 6;

    /// <param name="destination">At least <see cref="Bytes"/> of the value.</param>
    /// <returns>Bytes written.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Write(Span<byte> destination, ulong value)
    {
        var written = 0;
        while (value >= 0x80)
        {
            destination[written++] = (byte)(value | 0x80);
            value >>= 7;
        }

        destination[written++] = (byte)value;
        return written;
    }

    /// <summary>Applies the ZigZag encoding, which gives small negative numbers a short varint.</summary>
    public static ulong ZigZag(long value) => (ulong)((value << 1) ^ (value >> 63));

    /// <summary>Reverses <see cref="ZigZag"/>.</summary>
    public static long FromZigZag(ulong value) => (long)(value >> 1) ^ -(long)(value & 1);

    /// <returns>False, with nothing consumed, if the varint is truncated, exceeds 64 bits or is longer than 10
    /// bytes.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryRead(ReadOnlySpan<byte> source, out ulong value, out int consumed)
    {
        // Nearly all varints are tags and lengths of one or two bytes.
        if (source.Length >= 2 && source[0] < 0x80)
        {
            (value, consumed) = (source[0], 1);
            return true;
        }

        if (source.Length >= 2 && source[1] < 0x80)
        {
            (value, consumed) = ((ulong)(source[0] & 0x7f | source[1] << 7), 2);
            return true;
        }

        return TryReadAny(source, out value, out consumed);
    }

    private static bool TryReadAny(ReadOnlySpan<byte> source, out ulong value, out int consumed)
    {
        value = 0;
        consumed = 0;
        for (var i = 0; i < source.Length && i < BytesMax; i++)
        {
            if (i == BytesMax - 1 && source[i] > 1) break;
            value |= (ulong)(source[i] & 0x7f) << (7 * i);
            if (source[i] >= 0x80) continue;

            consumed = i + 1;
            return true;
        }

        value = 0;
        return false;
    }
}
