using System.Buffers;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Delivery.Tailing;

/// <summary>Whether a live tail sends the current multi-line entry of a source.</summary>
internal enum TappedEntry : byte
{
    /// <summary>No line has matched yet.</summary>
    Undecided,

    /// <summary>The filter excludes the entry's first line.</summary>
    Excluded,

    Sent,

    /// <summary>The entry matched while the tail was over its limit.</summary>
    Lost,
}

/// <summary>A line that a tail may send.</summary>
internal readonly record struct TappedLine(LabelSet Stream, long Timestamp, LineLevel Level, bool IsMatch);

/// <summary>The state that a live tail keeps for the multi-line entry that one source is currently writing. Callers
/// hold <see cref="Gate"/>.</summary>
internal sealed class TappedSource(string destination, string tenant, ulong key)
{
    /// <summary>A buffer above this size is released when its entry ends.</summary>
    private const int KeptBytesMax = 2048;

    private List<(TappedLine Line, int TextEnd, int End)> _held = [];
    private ArrayBufferWriter<byte> _texts = new();
    private EntryReader _reader;

    /// <summary>The pod name from the metadata of the source's lines; empty if there is none.</summary>
    public string Pod { get; init; } = "";

    public Lock Gate { get; } = new();

    public string Destination => destination;

    public string Tenant => tenant;

    public ulong Key => key;

    public TappedEntry State { get; set; }

    /// <summary>The id of the current entry; 0 until the entry is sent.</summary>
    public ulong EntryId { get; set; }

    /// <summary>Whether a line of the current entry has matched the tail's filter, not counting the filter's condition
    /// on the level.</summary>
    public bool HasMatch { get; set; }

    /// <summary>The number of the send interval in which the source last had a line.</summary>
    public long SeenAt { get; set; }

    /// <inheritdoc cref="EntryReader.Continues"/>
    public bool Continues => _reader.Continues;

    /// <inheritdoc cref="EntryReader.IsOpen"/>
    public bool IsOpen => _reader.IsOpen;

    /// <inheritdoc cref="EntryReader.EntryLevel"/>
    public LineLevel EntryLevel => _reader.EntryLevel;

    public int HeldCount => _held.Count;

    public int HeldBytes => _texts.WrittenCount;

    /// <inheritdoc cref="EntryReader.Read"/>
    public LineLevel Read(long timestamp, LineLevel? ofStream, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line)
    {
        var level = _reader.Read(timestamp, ofStream, metadata, line);
        if (_reader.Continues) return level;
        State = TappedEntry.Undecided;
        EntryId = 0;
        HasMatch = false;
        ClearHeld();
        return level;
    }

    /// <summary>Keeps a copy of a line, because a later line of its entry may match.</summary>
    public void Hold(in TappedLine line, ReadOnlySpan<byte> text, ReadOnlySpan<byte> metadata)
    {
        _texts.Write(text);
        var textEnd = _texts.WrittenCount;
        _texts.Write(metadata);
        _held.Add((line, textEnd, _texts.WrittenCount));
    }

    public TappedLine GetHeld(int index, out ReadOnlySpan<byte> text, out ReadOnlySpan<byte> metadata)
    {
        var held = _held[index];
        text = _texts.WrittenSpan[(index > 0 ? _held[index - 1].End : 0)..held.TextEnd];
        metadata = _texts.WrittenSpan[held.TextEnd..held.End];
        return held.Line;
    }

    public void ClearHeld()
    {
        if (_texts.Capacity > KeptBytesMax)
        {
            _texts = new();
            _held = [];
        }

        _texts.ResetWrittenCount();
        _held.Clear();
    }
}
