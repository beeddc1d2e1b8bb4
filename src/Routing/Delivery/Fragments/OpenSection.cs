using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Loki;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Fragments;

/// <summary>Encodes and compresses one <see cref="FragmentSection"/> of an <see cref="OpenFragment"/>.</summary>
/// <remarks>A large buffer is rented only while it contains something, so an idle tenant costs little.</remarks>
internal sealed class OpenSection
{
    // The smallest buffer size. It is low so that many tenants with few lines use little memory. Such a buffer is kept
    // between fragments, because the pool has only a few dozen, and new ones would burden the garbage collector.
    private const int BufferBytesMin = 4 * 1024;

    private const int AdoptedBytesMin = 64 * 1024;

    // The size from which buffered bytes are compressed. Such a piece compresses as well as a whole fragment, and is
    // still in the CPU cache.
    private const int PieceBytesMin = 128 * 1024;

    private readonly CompressedPieces _pieces = new();
    private readonly List<StreamElement> _elements = [];
    private LabelSet? _onlyStream; // Set while all entries belong to one stream, whose header is not written yet.
    private byte[] _buffer = []; // the bytes that are not compressed yet
    private int _used;
    private int _entries;
    private int _lineBytes;
    private long _timestampMin = long.MaxValue;
    private long _timestampMax = long.MinValue;

    /// <summary>The busy stream for which the section is reserved; null for the section that all other streams
    /// share.</summary>
    public LabelSet? Owner { get; init; }

    public bool IsEmpty => _used == 0;

    public int BytesUsed => _used + MissingHeaderBytes;

    private int Buffered => _used - _pieces.UncompressedBytes;

    private int MissingHeaderBytes =>
        _onlyStream is null ? 0 : PushRequestWriter.StreamHeaderBytes(_onlyStream.Stream.Length, _used);

    /// <summary>Whether all entries of the section belong to this stream. Hidden labels are ignored, because Loki does
    /// not get them.</summary>
    public bool HasOnly(LabelSet labels)
    {
        var only = Owner ?? _onlyStream;
        return only is not null && (ReferenceEquals(only, labels) || only.Stream.SequenceEqual(labels.Stream));
    }

    /// <summary>Appends one group of entries. As long as all groups belong to one stream, they form a single stream
    /// element, because Loki's response covers only the last element of a request.</summary>
    public void Append(StreamGroups groups, int group, LogBatch batch, SnappyEncoders encoders)
    {
        var labels = groups.GetLabels(group);
        var bytes = groups.GetBytes(group);
        if (IsEmpty) _onlyStream = labels;
        else if (!HasOnly(labels)) WriteMissingHeader(encoders);
        Reserve(PushRequestWriter.StreamBytes(labels.Stream.Length, bytes));
        if (_onlyStream is null)
        {
            _used += PushRequestWriter.WriteStreamHeader(_buffer.AsSpan(Buffered), labels.Stream, bytes);
            _elements.Add(StreamElement.Create(labels.Stream, bytes));
        }

        Add(groups.WriteEntries(group, batch, _buffer.AsSpan(Buffered)));
        if (Buffered >= PieceBytesMin) CompressBuffered(encoders);
    }

    /// <summary>Appends an encoded part, and compresses in pieces, as for lines. Compressing a whole fragment would
    /// need buffers of 1 and 2 MiB, and the pool keeps one of each size for every thread.</summary>
    public void AppendInPieces(EncodedPart part, SnappyEncoders encoders)
    {
        if (part.BytesUsed < AdoptedBytesMin)
        {
            Append(part);
            if (Buffered >= PieceBytesMin) CompressBuffered(encoders);
            return;
        }

        CompressBuffered(encoders);
        _pieces.Add(part.Bytes, encoders, isLongMatched: false);
        Add(part.Facts);
    }

    /// <summary>Appends an encoded part without compressing it, so that <see cref="DetachPlain"/> can return
    /// it.</summary>
    public void Append(EncodedPart part)
    {
        if (IsEmpty && part.BytesUsed >= AdoptedBytesMin)
        {
            // Adopt the part's buffer instead of copying it: the part is nearly always the whole fragment.
            ReturnBuffer();
            _buffer = part.Detach();
        }
        else
        {
            Reserve(part.BytesUsed);
            part.Bytes.CopyTo(_buffer.AsSpan(Buffered));
        }

        Add(part.Facts);
    }

    /// <summary>Compresses the remaining bytes, and moves the section's pieces and elements to those of the fragment.
    /// Call <see cref="Clear"/> before the next use.</summary>
    public FragmentSection Seal(
        CompressedPieces pieces, List<StreamElement> elements, SnappyEncoders encoders, bool isLongMatched)
    {
        WriteMissingHeader(encoders);
        CompressBuffered(encoders, isLongMatched);
        elements.AddRange(_elements);
        var facts = new FragmentFacts(_used, _entries, _lineBytes, _timestampMin, _timestampMax);
        return new FragmentSection(facts, _elements.Count, _pieces.MoveTo(pieces));
    }

    /// <summary>Transfers the buffer with the uncompressed parts to the caller, who must return it to the shared
    /// pool.</summary>
    public ArraySegment<byte> DetachPlain()
    {
        var plain = new ArraySegment<byte>(_buffer, 0, _used);
        _buffer = [];
        return plain;
    }

    public void Clear()
    {
        _onlyStream = null;
        _elements.Clear();
        _pieces.Clear();
        if (_buffer.Length > BufferBytesMin) ReturnBuffer();
        _used = _entries = _lineBytes = 0;
        _timestampMin = long.MaxValue;
        _timestampMax = long.MinValue;
    }

    private void Add(in FragmentFacts added)
    {
        _used += added.UncompressedLength;
        _entries += added.Entries;
        _lineBytes += added.LineBytes;
        _timestampMin = Math.Min(_timestampMin, added.TimestampMin);
        _timestampMax = Math.Max(_timestampMax, added.TimestampMax);
    }

    private void CompressBuffered(SnappyEncoders encoders, bool isLongMatched = false)
    {
        if (Buffered > 0) _pieces.Add(_buffer.AsSpan(0, Buffered), encoders, isLongMatched);
    }

    private void WriteMissingHeader(SnappyEncoders encoders)
    {
        if (_onlyStream is null) return;
        var length = MissingHeaderBytes;
        var buffered = Buffered;
        Reserve(length);
        var isCompressed = _pieces.UncompressedBytes > 0;
        if (!isCompressed) _buffer.AsSpan(0, buffered).CopyTo(_buffer.AsSpan(length));
        var header = _buffer.AsSpan(isCompressed ? buffered : 0, length);
        PushRequestWriter.WriteStreamHeader(header, _onlyStream.Stream, _used);
        if (isCompressed) _pieces.Prepend(header, encoders);
        _elements.Add(StreamElement.Create(_onlyStream.Stream, _used));
        _used += length;
        _onlyStream = null;
    }

    private void Reserve(int bytes)
    {
        if (_buffer.Length - Buffered >= bytes) return;
        var grown = BufferPool.Rent(Math.Max(Buffered + bytes, BufferBytesMin));
        _buffer.AsSpan(0, Buffered).CopyTo(grown);
        ReturnBuffer();
        _buffer = grown;
    }

    private void ReturnBuffer()
    {
        if (_buffer.Length > 0) BufferPool.Return(_buffer);
        _buffer = [];
    }
}
