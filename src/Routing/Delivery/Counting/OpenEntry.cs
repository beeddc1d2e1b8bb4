using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Delivery.Counting;

/// <summary>Identifies a source of lines that may be joined into entries, as <c>EntrySource</c> defines it.</summary>
internal readonly record struct JoinedSource(string Destination, string Tenant, ulong Source);

/// <summary>Follows one source from batch to batch, and buffers its last entry until that entry has ended. Use it only
/// while holding <see cref="Gate"/>.</summary>
internal sealed class OpenEntry(OpenEntries table, JoinedSource origin, ReportedKinds service)
{
    /// <summary>A buffer above this size is released when its entry ends.</summary>
    private const int KeptBytesMax = 1024;

    private EntryReader _reader;
    private byte[] _bytes = [];
    private int _metadataLength, _length;

    public Lock Gate { get; } = new();

    public JoinedSource Origin => origin;

    public ReportedKinds Service => service;

    /// <summary>Whether this object was removed from its table, and accepts no more lines.</summary>
    public bool IsForgotten { get; set; }

    /// <summary>The last line continued an entry.</summary>
    public bool Continues => _reader.Continues;

    /// <summary>A later line could continue the entry.</summary>
    public bool MayGrow => _reader.IsOpen;

    /// <summary>The level of the entry that the last line belongs to.</summary>
    public LineLevel Level => _reader.EntryLevel;

    /// <summary>The labels of the kept entry's first line; null if no entry is kept.</summary>
    public LabelSet? Stream { get; private set; }

    public ReadOnlySpan<byte> Metadata => _bytes.AsSpan(0, _metadataLength);

    public ReadOnlySpan<byte> Text => _bytes.AsSpan(_metadataLength, _length - _metadataLength);

    public LineLevel KeptLevel { get; private set; }

    /// <summary>The timestamp of the kept entry's first line, in nanoseconds.</summary>
    public long Timestamp { get; private set; }

    /// <summary>When the kept entry's first line was read.</summary>
    public long ReadAtMs { get; private set; }

    /// <summary>Whether a rule may match the kept entry, so that it must be ended if its source falls silent.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>The source component of the last line.</summary>
    public string Component { get; set; } = "";

    /// <summary>By the monotonic clock: when the last line was read, and when its component was last blocked.</summary>
    public long LastLineMs { get; set; }

    /// <inheritdoc cref="LastLineMs"/>
    public long BlockedMs { get; set; }

    /// <summary>The rules for which the service was last reported, and in which period.</summary>
    public (LineCounter[]? Counters, long Period) Noted { get; set; }

    public void Read(long timestamp, LineLevel? ofStream, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line) =>
        _reader.Read(timestamp, ofStream, metadata, line);

    /// <summary>Skips a line that is a complete entry, so that no later line continues the previous entry.</summary>
    public void Skip()
    {
        if (_reader.IsOpen) _reader = default;
    }

    /// <summary>Keeps the line that was read last, which begins an entry.</summary>
    public void Begin(in Entry entry, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line, long readAtMs)
    {
        Stream = entry.Labels;
        Timestamp = entry.Timestamp;
        ReadAtMs = readAtMs;
        KeptLevel = Level;
        _metadataLength = metadata.Length;
        Write(metadata);
        Write(line);
    }

    /// <summary>Keeps the line that was read last, which continues the kept entry.</summary>
    public void Append(ReadOnlySpan<byte> line)
    {
        KeptLevel = Level;
        Write("\n"u8);
        Write(line);
    }

    public void Release()
    {
        Stream = null;
        IsAwaited = false;
        _length = _metadataLength = 0;
        if (_bytes.Length <= KeptBytesMax && !IsForgotten) return;
        table.Charge(-_bytes.Length);
        _bytes = [];
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        var before = _bytes.Length;
        if (_length + bytes.Length > before)
        {
            Array.Resize(ref _bytes, Math.Max(_length + bytes.Length, 2 * before));
            table.Charge(_bytes.Length - before);
        }

        bytes.CopyTo(_bytes.AsSpan(_length));
        _length += bytes.Length;
    }
}
