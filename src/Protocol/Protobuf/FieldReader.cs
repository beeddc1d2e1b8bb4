using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Weir.Protocol.Protobuf;

/// <summary>The protobuf wire type, which says how a field's value is encoded.</summary>
public enum WireType
{
    Varint = 0,
    Fixed64 = 1,
    Bytes = 2,
    Fixed32 = 5,
}

/// <summary>Walks the fields of one message. Every length is checked against what is left.</summary>
/// <remarks>After <see cref="TryRead"/> returns false, <see cref="Offset"/> is the end of the message or the position
/// of the malformed field.</remarks>
public ref struct FieldReader(ReadOnlySpan<byte> message)
{
    /// <summary>The first length that needs more than two bytes as a varint.</summary>
    private const int NearLengthEnd = 1 << 14;

    private readonly ReadOnlySpan<byte> _message = message;
    private int _length;

    /// <summary>Bytes of the message consumed so far.</summary>
    public int Offset { get; private set; }

    public readonly bool AtEnd => Offset == _message.Length;

    /// <summary>Number of the current field; 1 or more.</summary>
    public int Field { get; private set; }

    public WireType Type { get; private set; }

    /// <summary>Value of a varint or fixed field; 0 for others.</summary>
    public ulong Number { get; private set; }

    /// <summary>Content of a length-delimited field; empty for others.</summary>
    public readonly ReadOnlySpan<byte> Bytes => _message.Slice(BytesOffset, _length);

    /// <summary>Where <see cref="Bytes"/> begin in the message.</summary>
    public readonly int BytesOffset => Offset - _length;

    /// <returns>False at the end and at malformed bytes: <see cref="AtEnd"/> tells them apart.</returns>
    public bool TryRead()
    {
        // The fast path for nearly all fields: a one-byte tag, and less than 16 KiB of length-delimited content.
        var message = _message;
        var at = Offset;
        if (at < message.Length && message[at] is var tag && (tag & 0x87) == (int)WireType.Bytes && tag >= 8
            && TryReadNearLength(message, at + 1, out var start, out var length))
        {
            _length = length;
            Number = 0;
            Field = tag >> 3;
            Type = WireType.Bytes;
            Offset = start + length;
            return true;
        }

        return TryReadAny();
    }

    /// <summary>Reads a length prefix of one or two bytes, and checks that the message contains that much
    /// content.</summary>
    /// <param name="start">Where the content begins.</param>
    /// <returns>False if the prefix is longer, or the field is truncated or malformed.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool TryReadNearLength(ReadOnlySpan<byte> message, int at, out int start, out int length)
    {
        (start, length) = (0, 0);
        if (at + 1 >= message.Length) return false;
        length = message[at];
        start = at + 1;
        if (length >= 0x80) length += (message[start++] - 1) << 7;
        return length < NearLengthEnd && length <= message.Length - start;
    }

    private bool TryReadAny()
    {
        _length = 0;
        var left = _message[Offset..];
        if (!Varint.TryRead(left, out var tag, out var consumed) || tag >> 3 is 0 or > 0x1fffffff) return false;
        left = left[consumed..];
        int size;
        ulong number;
        switch ((WireType)(tag & 7))
        {
            case WireType.Bytes:
                if (!Varint.TryRead(left, out var length, out size)) return false;
                if (length > (ulong)(left.Length - size)) return false;
                _length = (int)length;
                size += (int)length;
                number = 0;
                break;
            case WireType.Varint:
                if (!Varint.TryRead(left, out number, out size)) return false;
                break;
            case WireType.Fixed64:
                if (!BinaryPrimitives.TryReadUInt64LittleEndian(left, out number)) return false;
                size = sizeof(ulong);
                break;
            case WireType.Fixed32:
                if (!BinaryPrimitives.TryReadUInt32LittleEndian(left, out var fixed32)) return false;
                number = fixed32;
                size = sizeof(uint);
                break;
            default:
                return false; // groups (3 and 4) are obsolete, and 6 and 7 are undefined
        }

        Number = number;
        Field = (int)(tag >> 3);
        Type = (WireType)(tag & 7);
        Offset += consumed + size;
        return true;
    }

    /// <summary>Takes the next number from the content of a packed field.</summary>
    /// <param name="type">Varint or Fixed64.</param>
    /// <returns>False at the end and at malformed bytes.</returns>
    public static bool TryReadPacked(ref ReadOnlySpan<byte> packed, WireType type, out ulong number)
    {
        var size = sizeof(ulong);
        if (type == WireType.Varint)
        {
            if (!Varint.TryRead(packed, out number, out size)) return false;
        }
        else if (!BinaryPrimitives.TryReadUInt64LittleEndian(packed, out number)) return false;

        packed = packed[size..];
        return true;
    }
}
