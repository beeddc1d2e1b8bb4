using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Unix;

/// <summary>Lays out values as D-Bus wants them: little-endian, numbers at multiples of their size.</summary>
internal sealed class BusWriter
{
    private readonly ArrayBufferWriter<byte> _bytes = new();

    public int Length => _bytes.WrittenCount;

    public void Align(int size)
    {
        while (Length % size != 0) WriteByte(0);
    }

    public void WriteByte(byte value) => _bytes.Write([value]);

    public void WriteUInt32(uint value)
    {
        Align(4);
        Span<byte> bytes = stackalloc byte[4];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, value);
        _bytes.Write(bytes);
    }

    /// <summary>A text, or the path of an object.</summary>
    public void WriteString(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        WriteUInt32((uint)bytes.Length);
        _bytes.Write(bytes);
        WriteByte(0);
    }

    public void WriteSignature(string types)
    {
        WriteByte((byte)types.Length);
        _bytes.Write(Encoding.ASCII.GetBytes(types));
        WriteByte(0);
    }

    public void CopyTo(Stream stream) => stream.Write(_bytes.WrittenSpan);
}
