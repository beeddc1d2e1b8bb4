using Weir.Protocol.Batches;

namespace Weir.Routing.Delivery.Builders;

/// <summary>Splits the entries of a batch into one part for each target.</summary>
/// <remarks>A part is copied only when it is requested, so that a thousand small parts can reuse the same
/// memory.</remarks>
internal sealed class BatchParts
{
    private readonly LogBatch _batch;
    private readonly (int First, int Count, int Bytes)[] _parts;
    private readonly int[] _next; // for each entry, the index of the next entry in the same part

    /// <param name="targetOf">The target of each entry.</param>
    public BatchParts(LogBatch batch, ReadOnlySpan<int> targetOf, int targets)
    {
        (_batch, _parts, _next) = (batch, new (int, int, int)[targets], new int[batch.Count]);
        for (var i = batch.Count - 1; i >= 0; i--)
        {
            ref var part = ref _parts[targetOf[i]];
            _next[i] = part.First;
            part = (i, part.Count + 1, part.Bytes + batch[i].LineLength + batch[i].MetadataLength);
        }
    }

    /// <returns>A new batch that the caller owns. It retains the checkpoint of the whole batch.</returns>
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
