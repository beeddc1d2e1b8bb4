using Confluent.Kafka;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>Keeps the end offsets of a member's partitions current. Any thread can read the properties.</summary>
/// <remarks>librdkafka learns a partition's end offset from each fetch. That offset can be stale, because librdkafka
/// stops fetching while its queue is full, and silently retries a partition leader that fails. Every 10 s, this class
/// therefore asks the broker about one partition whose end offset has not moved.</remarks>
internal sealed class PartitionEnds(IConsumer<int, int> consumer, TimeProvider time)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <summary>The timeout for querying a partition's end offset. A query blocks the consumer's thread, and can wait a
    /// second behind a fetch.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(3);

    private Dictionary<PartitionReader, long> _fetchedEnds = [];
    private PartitionReader? _failing;
    private long _measuredAt = time.GetTimestamp();
    private long _contactTicks;
    private int _turn;

    public DateTimeOffset? LastContact =>
        Volatile.Read(ref _contactTicks) is > 0 and var ticks ? new DateTimeOffset(ticks, TimeSpan.Zero) : null;

    /// <summary>The fault of a partition whose end offset cannot be queried. Null while the queries succeed.</summary>
    public TimedFault? Stall { get; private set; }

    public void Measure(IReadOnlyList<PartitionReader> readers)
    {
        if (time.GetElapsedTime(_measuredAt) < Period) return;
        _measuredAt = time.GetTimestamp();
        var before = _fetchedEnds;
        _fetchedEnds = readers.ToDictionary(one => one, one => consumer.GetWatermarkOffsets(one.Partition).High.Value);
        List<PartitionReader> unmoved = [];
        foreach (var (reader, end) in _fetchedEnds)
        {
            if (end < 0 || end == before.GetValueOrDefault(reader, -1)) unmoved.Add(reader);
            else SetEnd(reader, end);
        }

        if (_failing is not null && !unmoved.Contains(_failing)) (_failing, Stall) = (null, null);
        if (unmoved.MaxBy(one => one.Unread.Amount) is not { } furthest) return;
        Query(_failing ?? (furthest.Unread.Amount > 0 ? furthest : unmoved[_turn++ % unmoved.Count]));
    }

    private void Query(PartitionReader reader)
    {
        try
        {
            SetEnd(reader, consumer.QueryWatermarkOffsets(reader.Partition, QueryTimeout).High);
            (_failing, Stall) = (null, null);
        }
        catch (KafkaException failed) when (!failed.Error.IsFatal)
        {
            _failing = reader;
            var fault = KafkaFaults.Stalled.Create(reader.Partition.ToString()).With("error", failed.Error.Reason);
            Stall ??= new TimedFault(fault, _measuredAt);
        }
    }

    private void SetEnd(PartitionReader reader, long end)
    {
        reader.End = end;
        Volatile.Write(ref _contactTicks, time.GetUtcNow().UtcTicks);
    }
}
