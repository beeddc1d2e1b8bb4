using Confluent.Kafka;
using Weir.Node.Collect.Sources.Kafka.Relay;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>One consumer of librdkafka, from its first connection until it leaves the group.</summary>
/// <remarks>Used by one thread. librdkafka invokes its callbacks on that thread, during a poll or a close.</remarks>
internal sealed class GroupMember : IDisposable
{
    /// <summary>The poll timeout while responses wait for memory, which only a poll frees.</summary>
    private static readonly TimeSpan ShortPoll = TimeSpan.FromMilliseconds(5);

    private readonly KafkaContext _context;
    private readonly CancellationToken _cancel;
    private readonly ClientSettings _settings;
    private readonly KafkaHealth _health;
    private readonly TopicChoice _topics;
    private readonly FetchedMemory _memory;
    private readonly BrokerRelay _relay;
    private readonly HandOverTime _handOver;
    private readonly OwnedPartitions _partitions;
    private readonly PartitionEnds _ends;
    private readonly KafkaCallbacks _callbacks;
    private readonly IConsumer<int, int> _consumer;
    private readonly HashSet<TopicPartition> _paused = [];

    /// <summary>The bytes of the messages read in the current iteration of the loop.</summary>
    private long _turnBytes;

    /// <exception cref="ComponentException">The options are unusable.</exception>
    public GroupMember(KafkaContext context, KafkaSourceOptions options, CancellationToken cancel)
    {
        (_context, _cancel) = (context, cancel);
        _settings = new ClientSettings(options, context.Host.Events.Memory.Room);
        _health = new KafkaHealth(context, options);
        _topics = new TopicChoice(options, _health, context.Host.Time, _settings.Heartbeat);
        var tls = options.Authentication.UsedTls;
        if (tls is not null) _ = new TlsMaterial(tls); // reports unusable files before any broker is reached
        _memory = new FetchedMemory(context.Host.Events.Memory.Fetched, context.Host.Time);
        _relay = new BrokerRelay(tls, _memory, _settings.Turn / 2, context.Host.Time);
        _callbacks = new KafkaCallbacks(_relay);
        var lines = new MessageLines(context);
        _consumer = CreateConsumer(lines, options.Authentication.UsedSasl);
        _ends = new PartitionEnds(_consumer, context.Host.Time);
        _handOver = new HandOverTime(cancel);
        _partitions = new OwnedPartitions(context, options, lines, _health, _handOver.Token);
    }

    /// <summary>The status of the assigned partitions. Thread-safe.</summary>
    public IReadOnlyList<KafkaPartitionStatus> Partitions => _partitions.Status;

    /// <summary>Returns the backlog and faults of the assigned partitions. Thread-safe.</summary>
    public SourceProgress ReadProgress()
    {
        var readers = _partitions.Readers;
        // The backlog of a paused partition would be reported as a slow pipeline, with the wrong remedy.
        var backlogs = readers.Where(reader => reader.Refusal is null).Select(reader => reader.Unread);
        var refusals = readers.Select(reader => reader.Refusal).OfType<Fault>();
        return new([.. backlogs.Where(backlog => backlog.Amount > 0)], _ends.LastContact)
        {
            Faults = [.. _health.FindTimedFaults(_ends.Stall), .. refusals],
        };
    }

    /// <summary>Reads messages until it is cancelled. Then it leaves the group.</summary>
    /// <exception cref="ComponentException">librdkafka reported a fatal error.</exception>
    public void Run()
    {
        try
        {
            try
            {
                Follow();
            }
            finally
            {
                // Skip Close if no broker is reachable, because it would wait for them, and in a dry run, which joined
                // no group. The positions are safe in the spool anyway.
                if (_health.IsCutOff || _context.IsTrial) _partitions.GiveUp(_consumer);
                else _consumer.Close();
            }
        }
        catch (KafkaException failed)
        {
            throw new ComponentException(_health.Fail(failed.Error, null));
        }
    }

    public void Dispose()
    {
        _consumer.Dispose();
        _callbacks.Dispose();
        _relay.Dispose();
        _partitions.Dispose();
        _handOver.Dispose();
    }

    private IConsumer<int, int> CreateConsumer(MessageLines lines, KafkaSaslOptions? sasl)
    {
        var builder = new ConsumerBuilder<int, int>(_settings.ToProperties(commits: !_context.IsTrial))
            .SetKeyDeserializer(lines.Key)
            .SetValueDeserializer(lines.Value)
            .SetLogHandler((_, line) => _health.Note(line))
            .SetErrorHandler((_, error) => _health.FailConnection(error))
            .SetPartitionsAssignedHandler((consumer, given) => _partitions.Take(consumer, given))
            .SetPartitionsRevokedHandler((consumer, taken) =>
                _partitions.GiveUp(consumer, taken.Select(one => one.TopicPartition)))
            .SetOffsetsCommittedHandler((_, answer) => _partitions.Confirm(answer));
        if (sasl is { Mechanism: KafkaSaslOptions.Bearer, OAuth.Scopes: var scopes })
            builder.SetOAuthBearerTokenRefreshHandler((consumer, _) => RenewToken(consumer, scopes));
        try
        {
            return _callbacks.Build(builder);
        }
        catch (Exception refused) when (refused is InvalidOperationException or ArgumentException)
        {
            throw new ComponentException(refused.Message);
        }
    }

    private void Follow()
    {
        var time = _context.Host.Time;
        var tendedAt = time.GetTimestamp();
        var window = new ReadWindow(_settings.Turn);
        for (var wait = TimeSpan.Zero; !_cancel.IsCancellationRequested; wait = _settings.Turn)
        {
            var read = 0;
            _turnBytes = 0;
            if (_memory.IsFull) wait = ShortPoll;
            while (read < window.Messages && _turnBytes < LogBatch.ArenaDefault
                && TryRead(read == 0 ? wait : TimeSpan.Zero)) read++;
            _memory.Release(isQueueEmpty: false);
            _relay.TakeFailures(_health.FailConnection);
            _partitions.Send();
            var sentAt = time.GetTimestamp();
            WaitForPipeline();
            window.Adjust(read, time.GetElapsedTime(sentAt));
            if (time.GetElapsedTime(tendedAt) >= _settings.Turn / 2)
            {
                _partitions.Tend(_consumer);
                MeasureEnds();
                tendedAt = time.GetTimestamp();
            }

            if (!_topics.IsDue || _cancel.IsCancellationRequested) continue;
            if (_topics.FindChange(_consumer) is { } topics) Subscribe(topics);
        }
    }

    /// <summary>Waits until the pipeline has accepted all batches. Keeps polling meanwhile, so that the member stays in
    /// its group, commits and takes part in rebalances. Partitions are paused only after a longer wait, because a pause
    /// discards the messages that librdkafka has fetched.</summary>
    private void WaitForPipeline()
    {
        for (var wait = _settings.Heartbeat; !_partitions.WaitForSends(wait); wait = _settings.Turn)
        {
            if (_cancel.IsCancellationRequested) return;
            while (TryRead(TimeSpan.Zero, pauses: true)) { }
            _partitions.Offer(_consumer);
            MeasureEnds();
        }

        if (_paused.Count == 0) return;
        try
        {
            _consumer.Resume(_paused);
        }
        catch (TopicPartitionException)
        {
            // A partition was deleted meanwhile. The others are resumed.
        }

        _paused.Clear();
    }

    private void MeasureEnds()
    {
        if (!_health.IsCutOff && !_cancel.IsCancellationRequested) _ends.Measure(_partitions.Readers);
    }

    private void Subscribe(List<TopicMetadata> topics)
    {
        if (_context.IsTrial)
        {
            _partitions.GiveUp(_consumer);
            var all = topics.SelectMany(
                topic => topic.Partitions, (topic, one) => new TopicPartition(topic.Topic, one.PartitionId));
            _consumer.Assign(_partitions.Take(_consumer, [.. all]));
        }
        else if (topics.Count > 0) _consumer.Subscribe(topics.Select(topic => topic.Topic));
        else _consumer.Unsubscribe();
    }

    /// <param name="pauses">Whether to pause the message's partition. The message itself goes into the next
    /// batch.</param>
    /// <returns>False if the poll returned nothing.</returns>
    private bool TryRead(TimeSpan wait, bool pauses = false)
    {
        try
        {
            if (_consumer.Consume(wait) is not { } message)
            {
                _memory.Release(isQueueEmpty: true);
                return false;
            }

            _memory.CountMessage();
            _health.SeeTopic(message.Topic);
            if (_partitions.Open(message.Topic, message.Partition) is not { } reader) return true;
            if (message.IsPartitionEOF)
            {
                reader.SeeEnd(_consumer, message.Offset);
                return true;
            }

            reader.Add(message);
            _turnBytes += message.Message.Value;
            if (!pauses) return true;
            _paused.Add(reader.Partition);
            _consumer.Pause([reader.Partition]);
        }
        catch (ConsumeException failed) when (!failed.Error.IsFatal)
        {
            TakeError(failed.Error, failed.ConsumerRecord);
        }

        return true;
    }

    private void TakeError(Error error, ConsumeResult<byte[], byte[]> place)
    {
        var isDamage = error.Code
            is ErrorCode.Local_BadMsg or ErrorCode.Local_BadCompression or ErrorCode.Local_NotImplemented;
        if (error.Code is ErrorCode.UnknownTopicOrPart or ErrorCode.Local_UnknownTopic) _topics.Doubt();
        else if (_relay.Refused.Take(error.Code) is { } batch) Refuse(batch, place);
        else if (isDamage && !place.Offset.IsSpecial && _partitions.Open(place.Topic, place.Partition) is { } reader)
            _consumer.Seek(reader.PassDamage(place.Offset, error.Reason));
        else _health.Fail(error, place.Topic);
    }

    /// <summary>Pauses a partition whose next batch does not fit into the memory.</summary>
    private void Refuse(RefusedBatch batch, ConsumeResult<byte[], byte[]> place)
    {
        var reader = _partitions.Open(place.Topic, place.Partition);
        if (reader is null) return;
        var (room, memoryLimit) = _memory.DescribeLimit(batch.Bytes);
        var fault = KafkaFaults.BatchTooLarge.Create(reader.Partition.ToString())
            .With("offset", place.Offset.Value).With("size", batch.Bytes)
            .With("room", room).With("memory", memoryLimit)
            .With("broker", _context.Options().Brokers[0]).With("group", _context.Options().Group)
            .With("topic", place.Topic).With("partition", place.Partition.Value).With("next", batch.NextOffset);
        _health.Count(("too_large", fault));
        reader.Pause(_consumer, fault);
    }

    /// <summary>Fetches a new OAuth token. librdkafka calls this after four fifths of a token's lifetime, and 10 s
    /// after a failure.</summary>
    private void RenewToken(IClient client, IReadOnlyList<string> scopes)
    {
        try
        {
            using var tokens = new AzureTokens(scopes, _context.Environment, _context.Host.Time);
            var (token, lasts) = tokens.GetAsync(_handOver.Token).GetAwaiter().GetResult();
            var end = _context.Host.Time.GetUtcNow() + lasts;
            client.OAuthBearerSetToken(token, end.ToUnixTimeMilliseconds(), "weir");
        }
        catch (Exception failed) when (failed is CredentialException or KafkaException)
        {
            // librdkafka passes the failure to the error handler.
            client.OAuthBearerSetTokenFailure(failed.Message);
        }
    }
}
