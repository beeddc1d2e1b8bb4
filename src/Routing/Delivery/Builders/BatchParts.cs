using System.Diagnostics.CodeAnalysis;
using Weir.Protocol.Batches;

namespace Weir.Routing.Delivery.Builders;

/// <summary>Splits the entries of a batch into one part for each target. Taking the last part ends the caller's
/// ownership of the batch.</summary>
/// <remarks>A part is copied only when it is requested, so that a thousand small parts can reuse the same memory. The
/// largest part comes last. If it fills at least half of the batch, the batch itself becomes that part.</remarks>
internal sealed class BatchParts
{
    private readonly LogBatch _batch;
    private readonly (int First, int Count, int Bytes)[] _parts;
    private readonly int[] _next; // for each entry, the index of the next entry in the same part
    private readonly int _largest;
    private int _taken;

    /// <param name="targetOf">The target of each entry. Each target has at least one entry.</param>
    public BatchParts(LogBatch batch, ReadOnlySpan<int> targetOf, int targets)
    {
        (_batch, _parts, _next) = (batch, new (int, int, int)[targets], new int[batch.Count]);
        for (var i = batch.Count - 1; i >= 0; i--)
        {
            ref var part = ref _parts[targetOf[i]];
            _next[i] = part.First;
            part = (i, part.Count + 1, part.Bytes + batch[i].LineLength + batch[i].MetadataLength);
        }

        for (var target = 1; target < targets; target++)
            if (_parts[target].Bytes >= _parts[_largest].Bytes) _largest = target;
    }

    /// <param name="part">A batch that the caller owns. It retains the checkpoint of the whole batch.</param>
    /// <returns>False if all parts have been taken.</returns>
    public bool TryTake(out int target, [NotNullWhen(true)] out LogBatch? part)
    {
        target = 0;
        part = null;
        if (_taken == _parts.Length) return false;
        if (_taken == _parts.Length - 1)
        {
            target = _largest;
            part = TakeLargest();
        }
        else
        {
            target = _taken < _largest ? _taken : _taken + 1; // skips the largest
            part = Copy(target);
        }

        _taken++;
        return true;
    }

    private LogBatch TakeLargest()
    {
        var (first, count, bytes) = _parts[_largest];
        if (bytes < _batch.BytesUsed / 2)
        {
            var part = Copy(_largest);
            // Release the batch now, so that it does not delay the commit of the last part.
            _batch.Dispose();
            return part;
        }

        // Turn the part's links into a list of indexes. Each link is read before its place is overwritten.
        var entry = first;
        for (var kept = 0; kept < count; kept++)
        {
            var next = _next[entry];
            _next[kept] = entry;
            entry = next;
        }

        _batch.Keep(_next.AsSpan(0, count));
        return _batch;
    }

    private LogBatch Copy(int target)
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
