using System.Buffers;
using System.Diagnostics;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Fragments;

/// <summary>A push request that is being written: its bytes, its facts, and the checkpoints of its lines.</summary>
/// <remarks>A large buffer is rented only while it contains something, so an idle tenant costs little.</remarks>
internal sealed class OpenFragment
{
    // A thousand tenants with some lines each must not take a large buffer each. One of this size is kept from fragment
    // to fragment: the pool has only some dozens, and the collector would move each new one twice.
    private const int BufferBytesMin = 4 * 1024;
    private const int AdoptedBytesMin = 64 * 1024;

    // A piece of this size is as dense as a whole fragment, and is compressed while it lies in the processor's cache.
    private const int PieceBytesMin = 128 * 1024;

    private readonly List<Checkpoint> _checkpoints = [];
    private readonly List<(ILossCounter Source, int Lines)> _unrepeatable = [];
    private readonly List<(string Arrival, long Lines, long Bytes)> _came = []; // without a position
    private readonly StreamTally _streams = new();
    private readonly CompressedPieces _pieces = new();
    private readonly List<StreamElement> _elements = [];
    private LabelSet? _onlyStream; // of all entries so far; their element has no header yet
    private byte[] _buffer = []; // what is not compressed yet
    private int _used;
    private int _entries;
    private int _lineBytes;
    private long _timestampMin;
    private long _timestampMax;

    public bool IsEmpty => _used == 0;

    public int BytesUsed => _used + MissingHeaderBytes;

    public int LineBytes => _lineBytes;

    public int Entries => _entries;

    private int Buffered => _used - _pieces.UncompressedBytes;

    private int MissingHeaderBytes =>
        _onlyStream is null ? 0 : PushRequestWriter.StreamHeaderBytes(_onlyStream.Stream.Length, _used);

    /// <summary>Appends the grouped entries of the batch. Batches of a single stream form one element, so that a busy
    /// stream need not be encoded again for Loki's answer to cover all of it.</summary>
    public void Append(StreamGroups groups, LogBatch batch, SnappyEncoders encoders)
    {
        if (groups.Entries == 0) return;
        if (IsEmpty) _onlyStream = groups.OnlyStream;
        else if (!ReferenceEquals(_onlyStream, groups.OnlyStream)) WriteMissingHeader(encoders);
        Reserve(groups.BytesMax);
        var room = _buffer.AsSpan(Buffered);
        var length = _onlyStream is null ? groups.Write(batch, room) : groups.WriteEntries(batch, room);
        if (_onlyStream is null) groups.AddElementsTo(_elements);
        groups.Count(batch, _streams);
        Add(batch, new FragmentFacts(
            length, groups.Entries, groups.LineBytes, groups.TimestampMin, groups.TimestampMax));
        if (Buffered >= PieceBytesMin) _pieces.Add(_buffer.AsSpan(0, Buffered), encoders, isLongMatched: false);
    }

    /// <summary>Appends an encoded piece.</summary>
    public void Append(EncodedPart part)
    {
        var facts = part.Facts;
        if (IsEmpty && facts.UncompressedLength >= AdoptedBytesMin)
        {
            // Nearly always the whole fragment: there is nothing to join.
            ReturnBuffer();
            _buffer = part.Detach();
        }
        else
        {
            Reserve(facts.UncompressedLength);
            part.Bytes.CopyTo(_buffer.AsSpan(Buffered));
        }

        Add(part, facts);
    }

    private void Add(IBatch batch, in FragmentFacts added)
    {
        if (_used == 0)
        {
            _timestampMin = long.MaxValue;
            _timestampMax = long.MinValue;
        }

        _used += added.UncompressedLength;
        _entries += added.Entries;
        _lineBytes += added.LineBytes;
        _timestampMin = Math.Min(_timestampMin, added.TimestampMin);
        _timestampMax = Math.Max(_timestampMax, added.TimestampMax);
        if (batch.Losses is { } source) _unrepeatable.Add((source, added.Entries));
        if (batch.Checkpoint is not { } checkpoint)
        {
            Came(batch.Arrival, added);
            return;
        }

        if (_checkpoints.Count > 0 && ReferenceEquals(_checkpoints[^1], checkpoint)) return;
        checkpoint.Retain();
        _checkpoints.Add(checkpoint);
    }

    /// <summary>Compresses and empties it. The result now holds the checkpoints.</summary>
    /// <param name="source">The component that read its lines.</param>
    public PendingFragment Seal(
        FragmentKey key, string source, IReadOnlyList<string> endpoints, SnappyEncoders encoders)
    {
        Debug.Assert(_used > 0, "nothing to seal");
        WriteMissingHeader(encoders);
        var isTelemetry = FragmentKinds.Of(key.Destination) is not (FragmentKind.LokiPush or FragmentKind.RemoteWrite);
        if (Buffered > 0) _pieces.Add(_buffer.AsSpan(0, Buffered), encoders, isLongMatched: isTelemetry);
        var block = _pieces.Take();
        var facts = new FragmentFacts(_used, _entries, _lineBytes, _timestampMin, _timestampMax);
        // Endpoints of OTLP take it uncompressed, so it is kept for a push that follows at once.
        var isKept = isTelemetry
            && endpoints.Any(endpoint => endpoint != LaneKey.Decision && !Carrier.Placeholders.Contains(endpoint));
        var fragment = new Fragment(key, endpoints, facts, block)
        {
            Rented = block.Array, Source = source, Streams = _streams.Take(),
            HasOldLines = _checkpoints.Exists(checkpoint => checkpoint.HasOldLines),
            Elements = _elements.Count > 0 ? [.. _elements] : null,
            Plain = isKept ? new ArraySegment<byte>(_buffer, 0, _used) : [],
        };
        if (isKept) _buffer = [];
        var pending = new PendingFragment(fragment, [.. _checkpoints])
        {
            Unrepeatable = [.. _unrepeatable],
            Notes = [.. _came.Select(came =>
                new LedgerNote(source, key.Destination, key.Tenant, came.Arrival, came.Lines, came.Bytes))],
        };
        Clear();
        return pending;
    }

    /// <summary>Gives everything up. The sources read it again, or count it as lost.</summary>
    public void Abandon()
    {
        foreach (var checkpoint in _checkpoints) checkpoint.Abandon();
        foreach (var (source, lines) in _unrepeatable) source.GiveUp(lines);
        Clear();
    }

    /// <summary>These lines have no position, so the fragment itself tells the ledger about them.</summary>
    private void Came(string arrival, in FragmentFacts added)
    {
        var (lines, bytes) = ((long)added.Entries, (long)added.LineBytes);
        if (_came is [.., var last] && last.Arrival == arrival)
            _came[^1] = (arrival, last.Lines + lines, last.Bytes + bytes);
        else _came.Add((arrival, lines, bytes));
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
        _elements.Add(new StreamElement(StreamElement.Hash(_onlyStream.Stream), _used));
        _used += length;
        _onlyStream = null;
    }

    private void Clear()
    {
        _onlyStream = null;
        _elements.Clear();
        if (_buffer.Length > BufferBytesMin) ReturnBuffer();
        _used = _entries = _lineBytes = 0;
        _pieces.Clear();
        _streams.Clear();
        _came.Clear();
        _checkpoints.Clear();
        _unrepeatable.Clear();
    }

    private void Reserve(int bytes)
    {
        if (_buffer.Length - Buffered >= bytes) return;
        var grown = ArrayPool<byte>.Shared.Rent(Math.Max(Buffered + bytes, BufferBytesMin));
        _buffer.AsSpan(0, Buffered).CopyTo(grown);
        ReturnBuffer();
        _buffer = grown;
    }

    private void ReturnBuffer()
    {
        if (_buffer.Length > 0) ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }
}
