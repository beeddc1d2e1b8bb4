using System.Text;
using Weir.Protocol.Protobuf;

namespace Weir.Node.Deliver.Store.Blocks;

/// <summary>Reads the content of a section. Malformed content throws <see cref="InvalidDataException"/>.</summary>
internal ref struct SectionReader(ReadOnlySpan<byte> content, int offset = 0)
{
    private readonly ReadOnlySpan<byte> _content = content;

    public int Offset { get; private set; } = offset;

    public readonly bool IsAtEnd => Offset == _content.Length;

    public long ReadNumber()
    {
        if (!Varint.TryRead(_content[Offset..], out var number, out var length)) throw CreateFailure();
        Offset += length;
        return (long)number;
    }

    public long ReadSigned() => Varint.FromZigZag((ulong)ReadNumber());

    /// <summary>Reads a number from 0 to <paramref name="count"/> − 1.</summary>
    public int ReadIndex(int count)
    {
        var index = ReadNumber();
        return index >= 0 && index < count ? (int)index : throw CreateFailure();
    }

    public ReadOnlySpan<byte> ReadBytes() => Take(ReadNumber());

    public string ReadText() => Encoding.UTF8.GetString(ReadBytes());

    public ReadOnlySpan<byte> Take(long length)
    {
        if (length < 0 || length > _content.Length - Offset) throw CreateFailure();
        var bytes = _content.Slice(Offset, (int)length);
        Offset += bytes.Length;
        return bytes;
    }

    private static InvalidDataException CreateFailure() => new("a block of the store is malformed");
}
