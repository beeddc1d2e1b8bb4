using System.Runtime.CompilerServices;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Protobuf;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>A compact encoding of a batch of very short lines, used while it waits for the pipeline. An entry normally
/// takes 48 bytes, so a push of one-character lines would otherwise need many times its size.</summary>
/// <remarks>Each line is a varint of its length and one flag, then its text and metadata. With the flag, three more
/// varints precede the text: the step in time, the number of the label set, and the length of the metadata. Without it
/// the line is a nanosecond after the previous one, in the same stream, and has no metadata.</remarks>
internal sealed class PackedLines : IBatch
{
    private const int HeaderBytesMax = 4 * Varint.BytesMax;

    private readonly List<LabelSet> _labels = [];
    private byte[] _bytes;

    /// <param name="batch">The batch to pack, which must have no checkpoint. It is disposed.</param>
    public PackedLines(LogBatch batch)
    {
        var buffer = BufferPool.Rent(batch.BytesUsed + batch.Count * HeaderBytesMax);
        var (used, previous) = (0, default(Entry));
        foreach (ref var entry in batch.Entries)
        {
            var (step, isSameStream) = (entry.Timestamp - previous.Timestamp, entry.Labels == previous.Labels);
            if (!isSameStream) _labels.Add(entry.Labels);
            var hasDetails = step != 1 || !isSameStream || entry.MetadataLength > 0;
            Write(entry.LineLength * 2L + (hasDetails ? 1 : 0));
            if (hasDetails)
            {
                Write(step);
                Write(_labels.Count - 1);
                Write(entry.MetadataLength);
            }

            batch.Line(entry).CopyTo(buffer.AsSpan(used));
            batch.Metadata(entry).CopyTo(buffer.AsSpan(used + entry.LineLength));
            (used, previous) = (used + entry.LineLength + entry.MetadataLength, entry);
        }

        (_bytes, Count) = (buffer[..used], batch.Count);
        BufferPool.Return(buffer);
        batch.Dispose();

        void Write(long value) => used += Varint.Write(buffer.AsSpan(used), Varint.ZigZag(value));
    }

    public int Count { get; }

    public int BytesHeld => _bytes.Length + _labels.Capacity * IntPtr.Size;

    public Checkpoint? Checkpoint { get; set; }

    public ILossCounter? Losses { get; set; }

    public string Arrival { get; set; } = LedgerOutcome.Read;

    /// <summary>Whether the entries take more memory than their text.</summary>
    public static bool IsWorthPacking(LogBatch batch) => batch.Count * Unsafe.SizeOf<Entry>() > batch.BytesUsed;

    /// <summary>Restores the batch, hands the checkpoint to it, and disposes this one.</summary>
    public LogBatch Unpack()
    {
        var batch = new LogBatch(_bytes.Length, Count);
        var (at, timestamp, stream) = (batch.Append(_bytes), 0L, 0);
        while (batch.Count < Count)
        {
            var (length, flag) = Math.DivRem((int)Read(), 2);
            (var step, stream, var metadata) = flag == 0 ? (1, stream, 0) : (Read(), (int)Read(), (int)Read());
            ref var entry = ref batch.Add(timestamp += step, _labels[stream], at, length, resume: 0);
            (entry.MetadataStart, entry.MetadataLength) = (at + length, metadata);
            at += length + metadata;
        }

        ((IBatch)this).HandOver(batch);
        return batch;

        long Read()
        {
            _ = Varint.TryRead(_bytes.AsSpan(at), out var value, out var consumed);
            at += consumed;
            return Varint.FromZigZag(value);
        }
    }

    public void Dispose()
    {
        Checkpoint?.Release();
        (_bytes, Checkpoint) = ([], null);
        _labels.Clear();
    }
}
