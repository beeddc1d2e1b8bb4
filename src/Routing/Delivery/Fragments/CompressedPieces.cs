using Weir.Protocol.Collections;
using Weir.Protocol.Snappy;

namespace Weir.Routing.Delivery.Fragments;

/// <summary>The already compressed part of an open fragment, as Snappy pieces that are later joined into one
/// block.</summary>
internal sealed class CompressedPieces
{
    private readonly List<ArraySegment<byte>> _pieces = [];

    /// <summary>The total size of the pieces when decompressed.</summary>
    public int UncompressedBytes { get; private set; }

    public void Add(ReadOnlySpan<byte> plain, SnappyEncoders encoders, bool isLongMatched)
    {
        _pieces.Add(encoders.Compress(plain, isLongMatched));
        UncompressedBytes += plain.Length;
    }

    public void Prepend(ReadOnlySpan<byte> plain, SnappyEncoders encoders)
    {
        _pieces.Insert(0, encoders.Compress(plain));
        UncompressedBytes += plain.Length;
    }

    /// <summary>Moves the pieces to the end of another instance, and leaves this one empty.</summary>
    /// <returns>The bytes that the moved pieces will occupy in the joined block.</returns>
    public int MoveTo(CompressedPieces others)
    {
        var bytes = 0;
        foreach (var piece in _pieces)
        {
            SnappyJoiner.TryGetBody(piece, out _, out var body);
            bytes += piece.Count - body;
        }

        others._pieces.AddRange(_pieces);
        others.UncompressedBytes += UncompressedBytes;
        _pieces.Clear();
        UncompressedBytes = 0;
        return bytes;
    }

    /// <summary>Joins the pieces into one block, and leaves this instance empty.</summary>
    /// <returns>The block, in an array from the shared pool. The caller returns the array.</returns>
    public ArraySegment<byte> Take()
    {
        var block = _pieces[0];
        if (_pieces.Count == 1) _pieces.Clear();
        else block = Join();
        Clear();
        return block;
    }

    public void Clear()
    {
        foreach (var piece in _pieces) BufferPool.Return(piece.Array!);
        _pieces.Clear();
        UncompressedBytes = 0;
    }

    private ArraySegment<byte> Join()
    {
        var block = BufferPool.Rent(SnappyJoiner.PreambleBytesMax + _pieces.Sum(piece => piece.Count));
        var length = SnappyJoiner.WritePreamble(block, (uint)UncompressedBytes);
        foreach (var piece in _pieces)
        {
            SnappyJoiner.TryGetBody(piece, out _, out var body);
            piece.AsSpan(body).CopyTo(block.AsSpan(length));
            length += piece.Count - body;
        }

        return new ArraySegment<byte>(block, 0, length);
    }
}
