using System.Buffers;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Weir.Protocol.Collections;

namespace Weir.Protocol.Batches;

/// <summary>A log entry of a batch. Offsets point into the batch's arena.</summary>
public struct Entry
{
    /// <summary>Nanoseconds since the Unix epoch.</summary>
    public long Timestamp;

    /// <summary>Where the source has to resume to read this entry again: for a file the offset of the line, for a
    /// container the nanosecond before it.</summary>
    public long Resume;

    public LabelSet Labels;

    public int LineStart;
    public int LineLength;

    /// <summary>Structured metadata, encoded as field 3 of Loki's <c>EntryAdapter</c>; none when the length is
    /// 0.</summary>
    public int MetadataStart;
    public int MetadataLength;

    /// <summary>Whether a container wrote the line to its standard error, regardless of the labels.</summary>
    internal bool IsStderr;
}

/// <summary>Log entries whose bytes lie in one rented array, the arena. Sources, stages and builders pass it
/// on.</summary>
/// <remarks>It has one owner at a time. Whoever passes it on gives up ownership; the last owner disposes it. It is not
/// for use by two threads at once. A source may read bytes directly into <see cref="Reserve"/> and then add the lines
/// in place.</remarks>
public sealed class LogBatch : IBatch<LogBatch>
{
    /// <summary>Size of the arena that sources use. With 256 KiB a batch and its encoded form fit into the
    /// second-level cache.</summary>
    public const int ArenaDefault = 256 * 1024;

    private byte[] _bytes;
    private Entry[] _entries;
    private int _used;
    private int _count;

    public LogBatch(int bytes = ArenaDefault, int entries = 1024)
    {
        _bytes = BufferPool.Rent(bytes);
        _entries = ArrayPool<Entry>.Shared.Rent(entries);
    }

    /// <inheritdoc/>
    public Checkpoint? Checkpoint { get; set; }

    /// <inheritdoc/>
    public ILossCounter? Losses { get; set; }

    /// <inheritdoc/>
    public string Arrival { get; set; } = LedgerOutcome.Read;

    public int Count => _count;

    /// <summary>Arena bytes in use.</summary>
    public int BytesUsed => _used;

    /// <inheritdoc/>
    public int BytesHeld => _bytes.Length + _entries.Length * Unsafe.SizeOf<Entry>();

    public Span<Entry> Entries => _entries.AsSpan(0, _count);

    public ref Entry this[int index] => ref _entries.AsSpan(0, _count)[index];

    /// <summary>The used part of the arena. Offsets of entries point into it.</summary>
    public ReadOnlySpan<byte> Bytes => _bytes.AsSpan(0, _used);

    public ReadOnlySpan<byte> Line(in Entry entry) => _bytes.AsSpan(entry.LineStart, entry.LineLength);

    public ReadOnlySpan<byte> Metadata(in Entry entry) => _bytes.AsSpan(entry.MetadataStart, entry.MetadataLength);

    /// <summary>Returns the free memory after the used part, at least <paramref name="bytes"/> long. Call
    /// <see cref="Advance"/> to keep the bytes that were written to it.</summary>
    /// <remarks>The arena may move: earlier spans become invalid, offsets stay valid.</remarks>
    public Memory<byte> Reserve(int bytes)
    {
        if (_bytes.Length - _used < bytes) BufferPool.Return(Grow(bytes));
        return _bytes.AsMemory(_used);
    }

    /// <returns>The arena offset of the first of these bytes.</returns>
    public int Advance(int bytes)
    {
        Debug.Assert(bytes <= _bytes.Length - _used, "more than was reserved");
        var start = _used;
        _used += bytes;
        return start;
    }

    /// <summary>Copies bytes into the arena. They may lie in the arena itself.</summary>
    /// <returns>The offset of the copy in the arena.</returns>
    public int Append(ReadOnlySpan<byte> bytes)
    {
        if (_bytes.Length - _used < bytes.Length)
        {
            // the old arena is returned only after the copy, because `bytes` may point into it
            var before = Grow(bytes.Length);
            bytes.CopyTo(_bytes.AsSpan(_used));
            BufferPool.Return(before);
        }
        else bytes.CopyTo(_bytes.AsSpan(_used));

        return Advance(bytes.Length);
    }

    /// <summary>Adds an entry for bytes that are in the arena already.</summary>
    public ref Entry Add(long timestamp, LabelSet labels, int lineStart, int lineLength, long resume)
    {
        if (_count == _entries.Length) GrowEntries();
        ref var entry = ref _entries[_count++];
        entry.Timestamp = timestamp;
        entry.Resume = resume;
        entry.Labels = labels;
        entry.LineStart = lineStart;
        entry.LineLength = lineLength;
        entry.MetadataStart = 0;
        entry.MetadataLength = 0;
        entry.IsStderr = false;
        return ref entry;
    }

    /// <summary>Copies a line into the arena and adds it.</summary>
    public ref Entry Add(long timestamp, LabelSet labels, ReadOnlySpan<byte> line, long resume) =>
        ref Add(timestamp, labels, Append(line), line.Length, resume);

    /// <summary>Keeps the entries that <paramref name="live"/> lists, in that order, and drops the others.</summary>
    public void Keep(ReadOnlySpan<int> live)
    {
        var ascending = true;
        for (var i = 0; i < live.Length && ascending; i++) ascending = live[i] >= i;
        if (ascending)
        {
            for (var i = 0; i < live.Length; i++)
                if (live[i] != i) _entries[i] = _entries[live[i]];
        }
        else
        {
            var reordered = ArrayPool<Entry>.Shared.Rent(live.Length);
            for (var i = 0; i < live.Length; i++) reordered[i] = _entries[live[i]];
            ArrayPool<Entry>.Shared.Return(_entries, clearArray: true);
            _entries = reordered;
            _count = live.Length;
        }

        // Clear the dropped entries, so that the pooled array does not keep their label sets alive.
        if (live.Length < _count) _entries.AsSpan(live.Length, _count - live.Length).Clear();
        _count = live.Length;
    }

    /// <inheritdoc/>
    public LogBatch Copy()
    {
        var copy = new LogBatch(Math.Max(_used, 1), Math.Max(_count, 1));
        copy.Append(Bytes);
        Entries.CopyTo(copy._entries);
        copy._count = _count;
        Checkpoint?.Retain();
        copy.Checkpoint = Checkpoint;
        copy.Losses = Losses;
        copy.Arrival = Arrival == LedgerOutcome.Read ? LedgerOutcome.Again : Arrival;
        return copy;
    }

    /// <summary>Moves the first entries to a new batch, which has no checkpoint.</summary>
    internal LogBatch TakeFirst(int count)
    {
        var bytes = 1;
        foreach (ref var entry in Entries[..count]) bytes += entry.LineLength + entry.MetadataLength;
        var first = new LogBatch(bytes, count) { Losses = Losses, Arrival = Arrival };
        foreach (ref var entry in Entries[..count])
        {
            var metadata = first.Append(Metadata(entry));
            ref var copy = ref first.Add(entry.Timestamp, entry.Labels, Line(entry), entry.Resume);
            copy.MetadataStart = metadata;
            copy.MetadataLength = entry.MetadataLength;
            copy.IsStderr = entry.IsStderr;
        }

        Entries[count..].CopyTo(_entries);
        _count -= count;
        _entries.AsSpan(_count, count).Clear();
        return first;
    }

    public void Dispose()
    {
        if (_bytes.Length == 0) return;
        BufferPool.Return(_bytes);
        _entries.AsSpan(0, _count).Clear();
        ArrayPool<Entry>.Shared.Return(_entries);
        _bytes = [];
        _entries = [];
        _used = _count = 0;
        Checkpoint?.Release();
        Checkpoint = null;
    }

    /// <returns>The old arena, which the caller must return to the pool.</returns>
    private byte[] Grow(int bytes)
    {
        Debug.Assert(_bytes.Length > 0, "used after its last owner disposed it");
        var grown = BufferPool.Rent(Math.Max(_bytes.Length * 2, _used + bytes));
        _bytes.AsSpan(0, _used).CopyTo(grown);
        var before = _bytes;
        _bytes = grown;
        return before;
    }

    private void GrowEntries()
    {
        var grown = ArrayPool<Entry>.Shared.Rent(_entries.Length * 2);
        _entries.AsSpan(0, _count).CopyTo(grown);
        ArrayPool<Entry>.Shared.Return(_entries, clearArray: true);
        _entries = grown;
    }
}
