using Weir.Protocol.Batches;

namespace Weir.Routing.Delivery.Counting;

/// <summary>A copy of a batch, with the arguments of <see cref="LineCounting.Count"/>.</summary>
/// <param name="ReadAt">A timestamp of the monotonic clock.</param>
internal sealed record EarlyBatch(
    LogBatch Lines, string Source, string Destination, int[] TargetOf, string[] Tenants, long ReadAt);

/// <summary>Buffers the first lines of a node that has not received its counters yet. Not thread-safe.</summary>
internal sealed class EarlyLines
{
    private long _bytes;

    public List<EarlyBatch> Batches { get; } = [];

    /// <summary>The number of lines that did not fit.</summary>
    public long LeftOut { get; private set; }

    public void Add(LogBatch batch, string destination, ReadOnlySpan<int> targetOf, string[] tenants, long readAt)
    {
        if (_bytes + batch.BytesUsed > CountLimits.EarlyBytesMax)
        {
            LeftOut += batch.Count;
            return;
        }

        // Release the copy's checkpoint, so that it does not keep the source's position from being committed.
        var copy = batch.Copy();
        copy.Checkpoint?.Release();
        copy.Checkpoint = null;
        _bytes += copy.BytesHeld;
        Batches.Add(new(copy, ((IBatch)batch).Source, destination, [.. targetOf[..batch.Count]], tenants, readAt));
    }
}
