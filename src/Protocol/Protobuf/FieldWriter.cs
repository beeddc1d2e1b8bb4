using System.Runtime.CompilerServices;

namespace Weir.Protocol.Protobuf;

/// <summary>Writes fields of a message into the caller's memory. Field numbers are below 16, so a tag is one
/// byte.</summary>
public static class FieldWriter
{
    public const int TagBytes = 1;

    /// <summary>Bytes of a field of bytes or of a message: tag, length and content.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Bytes(int contentLength) => TagBytes + Varint.Bytes((uint)contentLength) + contentLength;

    /// <summary>Writes the tag and the length prefix for <paramref name="length"/> bytes of content.</summary>
    /// <returns>Bytes written.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int WriteTag(Span<byte> destination, int field, int length)
    {
        destination[0] = (byte)(field << 3 | (int)WireType.Bytes);
        return TagBytes + Varint.Write(destination[TagBytes..], (uint)length);
    }

    /// <returns>Bytes written.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Write(Span<byte> destination, int field, ReadOnlySpan<byte> content)
    {
        var written = WriteTag(destination, field, content.Length);
        content.CopyTo(destination[written..]);
        return written + content.Length;
    }
}
