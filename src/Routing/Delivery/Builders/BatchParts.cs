using Weir.Protocol.Batches;

namespace Weir.Routing.Delivery.Builders;

/// <summary>The entries of a batch by their targets.</summary>
/// <remarks>A part is copied when its turn comes. So a thousand small ones can use the same memory, one after the
/// other.</remarks>
internal sealed class BatchParts
{
    private readonly LogBatch _batch;
    private readonly (int First, int Count, int Bytes)[] _parts;
    private readonly int[] _next; // by entry: the next one of its part

    /// <param name="targetOf">By entry; negative: it is in no part.</param>
    public BatchParts(LogBatch batch, ReadOnlySpan<int> targetOf, int targets)
    {
        (_batch, _parts, _next) = (batch, new (int, int, int)[targets], new int[batch.Count]);
        for (var i = batch.Count - 1; i >= 0; i--)
        {
            if (targetOf[i] < 0) continue;
            ref var part = ref _parts[targetOf[i]];
            _next[i] = part.First;
            part = (i, part.Count + 1, part.Bytes + batch[i].LineLength + batch[i].MetadataLength);
        }
    }

    /// <returns>The caller's. It holds the checkpoint of the whole batch.</returns>
    public LogBatch Copy(int target)
    {
        var (first, count, bytes) = _parts[target];
        var part = new LogBatch(Math.Max(bytes, 1), count);
        for (var i = first; part.Count < count; i = _next[i])
        {
            ref var entry = ref _batch[i];
            var metadata = part.Append(_batch.Metadata(entry));
            ref var copy = ref part.Add(entry.Timestamp, entry.Labels, _batch.Line(entry), entry.Resume);
            (copy.MetadataStart, copy.MetadataLength) = (metadata, entry.MetadataLength);
        }

        _batch.Checkpoint?.Retain();
        (part.Checkpoint, part.Losses, part.Arrival) = (_batch.Checkpoint, _batch.Losses, _batch.Arrival);
        return part;
    }
}
