using System.Buffers.Binary;
using System.Text;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Unix;

/// <summary>Reads values as D-Bus lays them out: little-endian, numbers at multiples of their size.</summary>
/// <param name="bytes">Begin at a multiple of eight in their message.</param>
internal ref struct BusReader(ReadOnlySpan<byte> bytes)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;
    private int _at;

    public readonly bool IsAtEnd => _at >= _bytes.Length;

    public void Align(int size) => _at = (_at + size - 1) & -size;

    public byte ReadByte() => Take(1)[0];

    public uint ReadUInt32()
    {
        Align(4);
        return BinaryPrimitives.ReadUInt32LittleEndian(Take(4));
    }

    public ulong ReadUInt64()
    {
        Align(8);
        return BinaryPrimitives.ReadUInt64LittleEndian(Take(8));
    }

    /// <summary>A text, or the path of an object.</summary>
    public string ReadString()
    {
        var text = Take((int)ReadUInt32());
        Take(1); // the zero byte behind it
        return Encoding.UTF8.GetString(text);
    }

    public string ReadSignature()
    {
        var text = Take(ReadByte());
        Take(1);
        return Encoding.ASCII.GetString(text);
    }

    /// <summary>Begins an array.</summary>
    /// <param name="alignment">Of its elements; 8 for structures.</param>
    /// <returns>Where it ends, for <see cref="IsBefore"/>.</returns>
    public int ReadArray(int alignment)
    {
        var length = (int)ReadUInt32();
        Align(alignment);
        return _at + length;
    }

    public readonly bool IsBefore(int end) => _at < end;

    private ReadOnlySpan<byte> Take(int length)
    {
        if (length < 0 || length > _bytes.Length - _at)
            throw new InvalidDataException("an answer of the message bus ends too early");
        var taken = _bytes.Slice(_at, length);
        _at += length;
        return taken;
    }
}
