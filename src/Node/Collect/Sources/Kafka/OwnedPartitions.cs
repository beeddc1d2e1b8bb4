using Confluent.Kafka;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>The partitions that are assigned to this group member. Used only by the member's thread, except for the
/// properties that are marked as thread-safe.</summary>
/// <param name="handOver">Cancelled when the grace period after a stop has ended.</param>
internal sealed class OwnedPartitions(
    KafkaContext context, KafkaSourceOptions options, MessageLines lines, KafkaHealth health,
    CancellationToken handOver) : IDisposable
{
    private readonly Dictionary<TopicPartition, PartitionReader> _owned = [];

    /// <summary>Revoked partitions whose last offset has not been confirmed by the group yet.</summary>
    private readonly Dictionary<TopicPartition, PartitionReader> _leaving = [];

    /// <summary>The last committed offset of each revoked partition, kept in case it is assigned again. librdkafka
    /// remembers that offset across rebalances, and does not auto-commit lower ones.</summary>
    private readonly Dictionary<TopicPartition, long> _autoCommitFloors = [];

    private volatile PartitionReader[] _shown = [];

    /// <summary>The reader that received the last message.</summary>
    private PartitionReader? _open;

    /// <summary>The status of each partition. Thread-safe.</summary>
    public IReadOnlyList<KafkaPartitionStatus> Status => Array.ConvertAll(_shown, reader => reader.Status);

    /// <summary>A snapshot of the partitions' readers. Thread-safe.</summary>
    public IReadOnlyList<PartitionReader> Readers => _shown;

    private bool MayCommit => !context.IsTrial && !health.IsCutOff;

    /// <returns>The offset at which reading starts in each partition.</returns>
    /// <exception cref="KafkaException">The group's committed offsets cannot be fetched.</exception>
    public List<TopicPartitionOffset> Take(IConsumer<int, int> consumer, List<TopicPartition> partitions)
    {
        var committed = partitions.Count > 0 ? consumer.Committed(partitions, options.SessionTimeout) : [];
        var member = consumer.MemberId ?? "";
        var starts = committed.ConvertAll(one =>
        {
            var key = PartitionPlace.KeyOf(context.Host.Id, options.Group, one.Topic, one.Partition);
            var reader = new PartitionReader(context, health, lines, one.TopicPartition, key, handOver);
            if (_autoCommitFloors.Remove(one.TopicPartition, out var floor)) reader.AutoCommitFloor = floor;
            _leaving.Remove(one.TopicPartition);
            _owned[one.TopicPartition] = reader;
            return reader.Begin(one.Offset, member);
        });
        Show();
        health.EndRebalance();
        return starts;
    }

    /// <summary>Flushes the revoked partitions to the spool. librdkafka then commits their offsets, so that the next
    /// owner reads no duplicates.</summary>
    public void GiveUp(IConsumer<int, int> consumer, IEnumerable<TopicPartition> partitions)
    {
        var readers = partitions.Select(_owned.GetValueOrDefault).OfType<PartitionReader>().ToList();
        health.BeginRebalance();
        try
        {
            _open = null;
            foreach (var reader in readers) reader.EndPause(consumer, ending: true);
            foreach (var reader in readers) reader.AbandonAfter(ClientSettings.BlockedMax);
            foreach (var reader in readers) reader.Flush();
            foreach (var reader in readers)
            {
                reader.Resume();
                reader.Offer(consumer, MayCommit);
                if (!reader.TryForget()) _leaving[reader.Partition] = reader;
            }
        }
        finally
        {
            foreach (var reader in readers)
            {
                _owned.Remove(reader.Partition);
                _autoCommitFloors[reader.Partition] = reader.AutoCommitFloor;
                health.SeeTopic(reader.Partition.Topic);
                reader.Dispose();
            }

            Show();
        }
    }

    /// <inheritdoc cref="GiveUp(IConsumer{int, int}, IEnumerable{TopicPartition})"/>
    public void GiveUp(IConsumer<int, int> consumer) => GiveUp(consumer, _owned.Keys);

    /// <summary>Handles the group's response to a commit.</summary>
    public void Confirm(CommittedOffsets answer)
    {
        foreach (var one in answer.Offsets)
        {
            // Report only authorization errors. Other commit errors occur at every rebalance, and the next commit
            // resolves them.
            if (one.Error.Code is ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicAuthorizationFailed)
                health.Fail(one.Error, null);
            if (answer.Error.IsError || one.Error.IsError || one.Offset.IsSpecial) continue;
            health.SeeGroup();
            if (_owned.TryGetValue(one.TopicPartition, out var reader)) reader.Confirm(one.Offset);
            else if (_leaving.TryGetValue(one.TopicPartition, out reader))
            {
                reader.Confirm(one.Offset);
                if (reader.TryForget()) _leaving.Remove(one.TopicPartition);
            }
        }
    }

    /// <summary>Returns the reader for a message's partition. The last reader is cached, because a partition's messages
    /// arrive consecutively.</summary>
    /// <returns>Null if the partition is no longer assigned.</returns>
    public PartitionReader? Open(string topic, Partition partition)
    {
        if (_open is { } open && open.Partition.Partition == partition && open.Partition.Topic == topic) return open;
        return _open = _owned.GetValueOrDefault(new TopicPartition(topic, partition));
    }

    /// <inheritdoc cref="PartitionReader.Send"/>
    public void Send()
    {
        foreach (var reader in _shown) reader.Send();
    }

    /// <summary>Waits until the pipeline has accepted all batches, and throws the fault of a send.</summary>
    /// <returns>False if the wait timed out.</returns>
    public bool WaitForSends(TimeSpan timeout)
    {
        if (Array.TrueForAll(_shown, reader => reader.Sending.IsCompletedSuccessfully)) return true;
        var all = Task.WhenAll(_shown.Select(reader => reader.Sending));
        if (Task.WaitAny([all], timeout) < 0) return false;
        all.GetAwaiter().GetResult();
        return true;
    }

    /// <summary>Releases held lines and ends pauses that have timed out, and stores the durable offsets for the next
    /// commit.</summary>
    public void Tend(IConsumer<int, int> consumer)
    {
        foreach (var reader in _shown) reader.Release(ending: false);
        foreach (var reader in _shown) reader.EndPause(consumer, ending: false);
        Offer(consumer);
    }

    /// <summary>Stores each partition's durable offset for the next commit.</summary>
    public void Offer(IConsumer<int, int> consumer)
    {
        foreach (var reader in _shown) reader.Offer(consumer, MayCommit);
    }

    public void Dispose()
    {
        foreach (var reader in _owned.Values) reader.Dispose();
        _owned.Clear();
        (_shown, _open) = ([], null);
        context.Metrics.Partitions.Set(0);
    }

    private void Show()
    {
        _shown = [.. _owned.Values.OrderBy(reader => reader.Partition)];
        context.Metrics.Partitions.Set(_owned.Count);
        health.Tell($"reading {_owned.Count} partition{(_owned.Count == 1 ? "" : "s")} for group {options.Group}");
    }
}
