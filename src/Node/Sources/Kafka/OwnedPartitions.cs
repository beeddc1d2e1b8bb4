using Confluent.Kafka;

namespace Weir.Node.Sources.Kafka;

/// <summary>The partitions that the group has given to this member. Only its thread uses it.</summary>
/// <param name="handOver">Cancelled some time after a stop.</param>
internal sealed class OwnedPartitions(
    KafkaContext context, KafkaSourceOptions options, MessageLines lines, KafkaHealth health,
    CancellationToken handOver) : IDisposable
{
    private readonly Dictionary<TopicPartition, PartitionReader> _owned = [];

    /// <summary>Given up, and their last offset is on its way to the group.</summary>
    private readonly Dictionary<TopicPartition, PartitionReader> _leaving = [];

    /// <summary>The library remembers its commits across rebalances.</summary>
    private readonly Dictionary<TopicPartition, long> _autoCommitFloors = [];

    private volatile PartitionReader[] _shown = [];

    /// <summary>The one that got the last message.</summary>
    private PartitionReader? _open;

    /// <summary>Any thread can read it.</summary>
    public IReadOnlyList<KafkaPartitionStatus> Status => Array.ConvertAll(_shown, reader => reader.Status);

    /// <summary>Any thread can read it.</summary>
    public IReadOnlyList<PartitionReader> Readers => _shown;

    private bool MayCommit => !context.IsTrial && !health.IsCutOff;

    /// <returns>Where reading begins in each.</returns>
    /// <exception cref="KafkaException">The group does not tell its offsets.</exception>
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

    /// <summary>Stores all that was read of them. The library then commits it, so the next owner repeats nothing.
    /// </summary>
    public void GiveUp(IConsumer<int, int> consumer, IEnumerable<TopicPartition> partitions)
    {
        var readers = partitions.Select(_owned.GetValueOrDefault).OfType<PartitionReader>().ToList();
        health.BeginRebalance();
        try
        {
            _open = null;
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

    /// <summary>Takes the group's answer to a commit.</summary>
    public void Confirm(CommittedOffsets answer)
    {
        foreach (var one in answer.Offsets)
        {
            // Other errors come with each rebalance, and the next commit mends them.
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

    /// <summary>The reader for the next message. The library gives those of one partition in a row.</summary>
    /// <returns>Null: the partition was given up.</returns>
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
    /// <returns>False if the timeout came first.</returns>
    public bool WaitForSends(TimeSpan timeout)
    {
        if (Array.TrueForAll(_shown, reader => reader.Sending.IsCompletedSuccessfully)) return true;
        var all = Task.WhenAll(_shown.Select(reader => reader.Sending));
        if (Task.WaitAny([all], timeout) < 0) return false;
        all.GetAwaiter().GetResult();
        return true;
    }

    /// <summary>Lets go of held lines whose wait is over, and offers what the spool has to the group.</summary>
    public void Tend(IConsumer<int, int> consumer)
    {
        foreach (var reader in _shown) reader.Release(ending: false);
        Offer(consumer);
    }

    /// <summary>Offers what the spool has to the group.</summary>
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
