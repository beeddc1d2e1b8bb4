using System.Text;
using Weir.Protocol.Collections;
using Weir.Protocol.Protobuf;

namespace Weir.Node.Deliver.Store.Blocks;

/// <summary>A growable buffer in pooled memory, with a single owner. <see cref="SectionReader"/> reads what it
/// writes.</summary>
internal sealed class PooledBytes(int capacity = 256) : IDisposable
{
    private byte[] _bytes = BufferPool.Rent(capacity);

    public int Length { get; private set; }

    public Span<byte> Span => _bytes.AsSpan(0, Length);

    /// <returns>A span of at least that many bytes after the content. <see cref="Advance"/> adds the written ones to
    /// the content.</returns>
    public Span<byte> Reserve(int bytes)
    {
        if (_bytes.Length - Length < bytes)
        {
            var larger = BufferPool.Rent(Length + Math.Max(bytes, Length));
            Span.CopyTo(larger);
            BufferPool.Return(_bytes);
            _bytes = larger;
        }

        return _bytes.AsSpan(Length);
    }

    public void Advance(int bytes) => Length += bytes;

    public void Clear() => Length = 0;

    public void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Reserve(bytes.Length));
        Length += bytes.Length;
    }

    public void WriteNumber(long number) => Advance(Varint.Write(Reserve(Varint.BytesMax), (ulong)number));

    public void WriteSigned(long number) => WriteNumber((long)Varint.ZigZag(number));

    /// <summary>Writes the bytes, preceded by their length.</summary>
    public void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        WriteNumber(bytes.Length);
        Append(bytes);
    }

    public void WriteText(string text) => WriteBytes(Encoding.UTF8.GetBytes(text));

    public void Dispose()
    {
        BufferPool.Return(_bytes);
        _bytes = [];
        Length = 0;
    }
}
