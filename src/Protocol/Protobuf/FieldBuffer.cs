namespace Weir.Protocol.Protobuf;

/// <summary>Builds a protobuf message in a buffer that can be reused for the next message.</summary>
public sealed class FieldBuffer
{
    private byte[] _bytes = new byte[256];
    private int _used;

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, _used);

    public void Clear() => _used = 0;

    /// <summary>Appends a varint field. For a sint32 or sint64 field, the caller must apply the ZigZag
    /// encoding.</summary>
    public void Number(int field, ulong value)
    {
        Tag(field, WireType.Varint);
        Varint(value);
    }

    public void Double(int field, double value)
    {
        Tag(field, WireType.Fixed64);
        BitConverter.TryWriteBytes(Reserve(sizeof(double)), value);
    }

    public void Fixed64(int field, ulong value)
    {
        Tag(field, WireType.Fixed64);
        Fixed64(value);
    }

    public void Fixed32(int field, uint value)
    {
        Tag(field, WireType.Fixed32);
        BitConverter.TryWriteBytes(Reserve(sizeof(uint)), value);
    }

    /// <summary>Appends a string, a message or packed numbers.</summary>
    public void Bytes(int field, ReadOnlySpan<byte> value)
    {
        Tag(field, WireType.Bytes);
        Varint((ulong)value.Length);
        Raw(value);
    }

    /// <summary>Appends bytes as they are.</summary>
    public void Raw(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Reserve(bytes.Length));

    public void Raw(byte value) => Reserve(1)[0] = value;

    /// <summary>Appends a varint without a tag.</summary>
    public void Varint(ulong value)
    {
        Span<byte> bytes = stackalloc byte[Protobuf.Varint.BytesMax];
        Raw(bytes[..Protobuf.Varint.Write(bytes, value)]);
    }

    /// <summary>Appends a fixed 64-bit number without a tag.</summary>
    public void Fixed64(ulong value) => BitConverter.TryWriteBytes(Reserve(sizeof(ulong)), value);

    private void Tag(int field, WireType type) => Varint(((ulong)field << 3) | (ulong)type);

    private Span<byte> Reserve(int bytes)
    {
        if (_bytes.Length - _used < bytes) Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, _used + bytes));
        _used += bytes;
        return _bytes.AsSpan(_used - bytes, bytes);
    }
}
