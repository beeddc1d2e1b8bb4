using Confluent.Kafka;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>Sends the lines of one assigned partition to the pipeline, and tracks their offsets.</summary>
/// <remarks>Used only by the group member's thread, except for the properties that are marked as thread-safe. One send
/// at a time runs in the background.</remarks>
/// <param name="handOver">Cancelled when the grace period after a stop has ended.</param>
internal sealed class PartitionReader(
    KafkaContext context, KafkaHealth health, MessageLines lines, TopicPartition partition, SourceKey key,
    CancellationToken handOver) : IDisposable
{
    /// <summary>A refused batch is fetched again after this time. Other components may have freed memory, or Kafka may
    /// have removed the batch.</summary>
    private static readonly TimeSpan RefusedFor = TimeSpan.FromMinutes(1);

    private readonly FanOut _inlet = new(() => context.Options().ForwardTo) { Source = context.Host };
    private readonly CancellationTokenSource _abandon = CancellationTokenSource.CreateLinkedTokenSource(handOver);
    private MessageLabels? _labels;
    private LogBatch? _batch;
    private string _member = "";
    private long? _damagedAt;
    private long? _pausedAt;

    // Each of these is the offset of the first message that has not yet been read (_next), sent to the pipeline
    // (_sent), given to librdkafka for a commit (_offered), or committed (_committed).
    private long _next;
    private long _sent;
    private long _offered;
    private long _committed;

    // The values that are stored with a position, as described in PartitionPlace. _recorded is the group's committed
    // offset as of the last position that was sent.
    private long _recorded;
    private long _timestampMax = PartitionPlace.None;
    private long _obsolete = PartitionPlace.None;

    /// <summary>Whether the reader is checking that its stored position belongs to this topic, and not to a deleted
    /// topic of the same name. The check runs if the spool has a position and the group has none, as after a kill
    /// before the first commit.</summary>
    /// <remarks>The reader starts at the oldest message, and skips those before the position. If one of them is newer
    /// than every message read so far, the topic was recreated, and delivery starts with that message.</remarks>
    private bool _isVerifying;
    private bool _hasSkipped;

    /// <summary>The last partition end that was reached. Transaction markers can put it beyond the last
    /// message.</summary>
    private long _reached;
    private int _sendingCount;

    public TopicPartition Partition => partition;

    /// <summary>Completes when the pipeline has accepted the last batch.</summary>
    public Task Sending { get; private set; } = Task.CompletedTask;

    /// <summary>The last offset that librdkafka saw committed. Its auto-commit only commits higher offsets.</summary>
    public long AutoCommitFloor { get; set; } = PartitionPlace.None;

    /// <summary>The partition's offsets for the admin API. Thread-safe.</summary>
    public KafkaPartitionStatus Status =>
        new(partition.Topic, partition.Partition, Volatile.Read(ref _next), Volatile.Read(ref _committed));

    /// <summary>The partition's high watermark, as far as it is known.</summary>
    public long End { get; set; }

    /// <summary>Why the next batch cannot be read, if it does not fit into the memory. Thread-safe.</summary>
    public Fault? Refusal { get; private set; }

    /// <summary>The partition's backlog in messages. Thread-safe.</summary>
    public UnreadData Unread
    {
        get
        {
            var read = Math.Max(Volatile.Read(ref _next), Volatile.Read(ref _reached));
            var passed = read - (Sending.IsCompleted ? 0 : _sendingCount);
            return new UnreadData(partition.ToString(), passed, Math.Max(End, read) - passed, UnreadUnit.Entries);
        }
    }

    /// <param name="committed">The group's offset.</param>
    /// <returns>Where reading begins.</returns>
    public TopicPartitionOffset Begin(Offset committed, string member)
    {
        _member = member;
        _next = _committed = Math.Max(committed, PartitionPlace.None);
        AutoCommitFloor = Math.Max(AutoCommitFloor, _committed);
        if (Resume() is { } stored)
        {
            if (PartitionPlace.FindAhead(stored, _committed) is { } place)
            {
                (_committed, _timestampMax, _obsolete) = place;
                _next = stored.Offset;
                _isVerifying = _committed == PartitionPlace.None && _timestampMax > 0;
            }
            else context.Positions.Forget(key);
        }

        (_sent, _offered, _recorded) = (_next, _committed, _committed);
        return new(partition, _next == PartitionPlace.None || _isVerifying ? Offset.Beginning : _next);
    }

    /// <summary>Handles librdkafka's end-of-partition event. An end before the read position means that the topic was
    /// recreated or truncated.</summary>
    public void SeeEnd(IConsumer<int, int> consumer, long end)
    {
        End = _reached = end;
        Refusal = null;
        if (end < _next)
        {
            // The topic was recreated, so the messages skipped during verification were new. Read them again from the
            // start.
            if (_isVerifying) consumer.Seek(new TopicPartitionOffset(partition, Offset.Beginning));
            Rewind(_isVerifying ? 0 : end);
        }
        else if (_isVerifying) CheckOldest(end);

        _isVerifying = false;
    }

    public void Add(ConsumeResult<int, int> message)
    {
        Refusal = null;
        var timestamp = message.Message.Timestamp.UnixTimestampMs;
        if (message.Offset.Value < _next)
        {
            _hasSkipped = _isVerifying && timestamp <= _timestampMax;
            if (_hasSkipped) return;
            Rewind(message.Offset);
        }
        else if (_isVerifying) CheckOldest(message.Offset);

        (_isVerifying, _timestampMax) = (false, Math.Max(_timestampMax, timestamp));
        if (_batch is null)
        {
            var options = context.Options();
            if (!ReferenceEquals(options, _labels?.Options))
                _labels = new MessageLabels(context.Host, options, partition.Topic, partition.Partition, _member);
            _batch = lines.CreateBatch();
        }

        lines.Add(message, _labels!, _batch);
        _next = message.Offset.Value + 1;
    }

    /// <summary>Handles a corrupt producer batch. It is fetched again first, in case it was damaged in transit. If that
    /// fails too, its messages are skipped one by one, because its end is unknown.</summary>
    /// <param name="first">The offset of the batch's first message.</param>
    /// <returns>The offset at which reading continues.</returns>
    public TopicPartitionOffset PassDamage(long first, string cause)
    {
        _next = Math.Max(_next, first);
        if (_damagedAt == first)
        {
            context.Warn(
                $"skipped a corrupt message: {cause}; check its producer and the broker's disk",
                new LogField("topic", partition.Topic), new LogField("partition", partition.Partition.Value),
                new LogField("offset", _next++));
            context.Metrics.CountMalformed();
        }

        _damagedAt = first;
        return new(partition, _next);
    }

    /// <summary>Stops fetching for a while, because the next batch does not fit into the memory.</summary>
    public void Pause(IConsumer<int, int> consumer, Fault refusal)
    {
        Refusal = refusal;
        _pausedAt = context.Host.Time.GetTimestamp();
        consumer.Pause([partition]);
    }

    /// <summary>Ends the pause when it is due, or at once if <paramref name="ending"/> is true. librdkafka would keep
    /// it across a rebalance.</summary>
    public void EndPause(IConsumer<int, int> consumer, bool ending)
    {
        if (_pausedAt is not { } pausedAt) return;
        if (!ending && context.Host.Time.GetElapsedTime(pausedAt) < RefusedFor) return;
        _pausedAt = null;
        try
        {
            consumer.Resume([partition]);
        }
        catch (TopicPartitionException)
        {
            // The partition was deleted meanwhile.
        }
    }

    /// <summary>Starts sending the lines that were read, or only a position if the group's offset has
    /// changed.</summary>
    public void Send()
    {
        if (!Sending.IsCompletedSuccessfully || (_batch is null && _next == _sent && _recorded == _committed)) return;
        lines.Count();
        _batch ??= lines.CreateBatch();
        _batch.Checkpoint = context.Positions.Begin(
            new PartitionPlace(_committed, _timestampMax, _obsolete).ToPosition(key, _next));
        var batch = _batch;
        _sendingCount = batch.Count;
        (_batch, _sent, _recorded) = (null, _next, _committed);
        Sending = _inlet.SendAsync(batch, _abandon.Token).AsTask();
    }

    /// <summary>Starts releasing the held lines that have timed out, or all of them if <paramref name="ending"/> is
    /// true.</summary>
    public void Release(bool ending)
    {
        if (!Sending.IsCompletedSuccessfully || _batch is not null || !_inlet.HoldsLines) return;
        // A partition with unread messages is not idle, so its held lines keep waiting.
        if (ending || Unread.Amount == 0) Sending = _inlet.ReleaseAsync(ending, _abandon.Token).AsTask();
    }

    /// <summary>Cancels the sends after a delay. Lines that the pipeline has not accepted by then are left to the
    /// partition's next owner.</summary>
    public void AbandonAfter(TimeSpan delay) => _abandon.CancelAfter(delay);

    /// <summary>Sends all lines that were read or are held, and waits until the pipeline has accepted them.</summary>
    public void Flush()
    {
        WaitForSend();
        Send();
        WaitForSend();
        Release(ending: true);
        WaitForSend();
    }

    /// <summary>Waits until all sent lines are in the spool, and returns the stored position.</summary>
    public SourcePosition? Resume() => context.Positions.ResumeAsync(key, handOver).AsTask().GetAwaiter().GetResult();

    /// <summary>Gives librdkafka the offset up to which the lines are in the spool, for its next auto-commit.</summary>
    /// <param name="mayCommit">False in a dry run, and while all brokers are unreachable.</param>
    public void Offer(IConsumer<int, int> consumer, bool mayCommit)
    {
        if (_offered == _sent || _isVerifying || context.Positions.Find(key) is not { } stored
            || stored.Offset == _offered || stored.Offset > _sent) return;
        try
        {
            var offset = new TopicPartitionOffset(partition, stored.Offset);
            consumer.StoreOffset(offset);
            if (stored.Offset > AutoCommitFloor || (mayCommit && TryCommit(consumer, offset))) _offered = stored.Offset;
        }
        catch (KafkaException refused) when (refused.Error.Code == ErrorCode.Local_State)
        {
            // The partition was revoked. Its position stays in the spool.
        }
    }

    /// <summary>Records that the group has confirmed a commit.</summary>
    public void Confirm(long committed)
    {
        AutoCommitFloor = committed;
        if (committed <= _next) _committed = committed;
        else _obsolete = committed; // the commit was in flight when the offsets were reset
    }

    /// <summary>Removes the stored position of a revoked partition if it equals the group's offset. An operator can
    /// then reset the group's offset freely.</summary>
    /// <returns>False if the stored position differs from the group's offset, and is kept.</returns>
    public bool TryForget()
    {
        if (context.Positions.Find(key) is not { } stored) return true;
        if (stored.Offset != _committed) return false;
        context.Positions.Forget(key);
        return true;
    }

    public void Dispose()
    {
        _abandon.Cancel();
        WaitForSend();
        _batch?.Dispose(); // an unsent batch has no checkpoint, so no position moves
        _batch = null;
        _inlet.Dispose();
        _abandon.Dispose();
    }

    /// <summary>Resets the offsets to <paramref name="next"/>, after the topic was recreated or truncated.</summary>
    private void Rewind(long next)
    {
        if (_committed != PartitionPlace.None) _obsolete = _committed;
        _committed = _offered = _sent = PartitionPlace.None;
        End = _reached = _next = next;
    }

    /// <summary>Reports messages that were deleted before they were read, if the partition's oldest offset is beyond
    /// the stored position. librdkafka cannot report them while <see cref="_isVerifying"/> is set, because it was told
    /// to start at the oldest message instead of that position.</summary>
    private void CheckOldest(long offset)
    {
        if (_hasSkipped || offset <= _next) return;
        health.ResetOffset(
            KafkaFaults.OffsetReset.Create(partition.ToString()).With("first", _next).With("last", offset - 1));
    }

    private bool TryCommit(IConsumer<int, int> consumer, TopicPartitionOffset offset)
    {
        try
        {
            consumer.Commit([offset]);
            Confirm(offset.Offset);
            return true;
        }
        catch (KafkaException refused) when (!refused.Error.IsFatal)
        {
            context.Warn($"cannot commit {offset} after an offset reset, and will retry: {refused.Error.Reason}");
            return false;
        }
    }

    /// <summary>Waits for the running send, and ignores its failure. A failed send abandons its checkpoint, so its
    /// lines are read again.</summary>
    private void WaitForSend() =>
        Sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
}
