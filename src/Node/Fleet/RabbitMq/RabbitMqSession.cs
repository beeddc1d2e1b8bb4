using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Threading.Channels;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using Weir.Protocol.Collections;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>A consuming channel. When it is closed or lost, the broker redelivers its unacknowledged messages to the
/// next consumer, in order.</summary>
internal sealed class RabbitMqSession : IBrokerSession
{
    /// <summary>The type of the marker messages with which a session checks that it is a queue's active consumer.
    /// Readers never see them.</summary>
    public const string MarkType = "weir.mark";

    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(1);

    /// <summary>How often the session asks the broker whether it is still alive, while it has unacknowledged messages
    /// and no new ones arrive. This is shorter than <see cref="BrokerLimits.LeaseMax"/>, because a writer pushes those
    /// messages only while the last successful check is more recent than that.</summary>
    private static readonly TimeSpan AskWithoutNewsEvery = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan MarkWaitMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    private readonly IChannel _channel;
    private readonly Func<string, ReadOnlyMemory<byte>, CancellationToken, Task<PublishOutcome>> _mark;
    private readonly BrokerEvents _events;
    private readonly TimeProvider _time;
    // Delivered messages that wait to be read. The prefetch count limits their number.
    private readonly Channel<BrokerMessage> _delivered = Channel.CreateUnbounded<BrokerMessage>();
    private readonly AcknowledgementSender _acknowledgements;
    // unread messages for each consumed queue
    private readonly ConcurrentDictionary<string, int> _unread = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<Guid, TaskCompletionSource> _marks = [];
    private readonly RestingSessions _resting;
    private readonly Signal _toAsk = new(); // set when a liveness check is wanted
    private readonly Signal _proved = new(); // set after a successful check, or when the session ends
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _proving;
    private long _provedAliveAt;
    private long _messagesRead;
    // The queue that records which failing lanes use which parked queues; its messages are not counted in _inHand.
    private string? _notes;
    private int _inHand; // the number of messages that were read and not yet acknowledged
    private int _ended; // 1 once closed or lost

    /// <param name="mark">Publishes a marker message to a queue.</param>
    /// <param name="resting">The idle sessions of this node.</param>
    public RabbitMqSession(
        IChannel channel, Func<string, ReadOnlyMemory<byte>, CancellationToken, Task<PublishOutcome>> mark,
        RestingSessions resting, BrokerEvents events, TimeProvider time)
    {
        _channel = channel;
        _mark = mark;
        _resting = resting;
        _events = events;
        _time = time;
        _provedAliveAt = time.GetTimestamp();
        _acknowledgements = new AcknowledgementSender((tag, upTo) => channel.BasicAckAsync(tag, upTo));
        channel.ChannelShutdownAsync += (_, reason) => EndedAsync(reason.ReplyText);
        if (channel.CloseReason is { } already) Lose(already.ReplyText);
        _proving = ProveAsync(_stop.Token);
    }

    public long ProvedAliveAt => IsAtRest ? _time.GetTimestamp() : Volatile.Read(ref _provedAliveAt);

    public bool HasEnded => Volatile.Read(ref _ended) != 0;

    public long MessagesRead => Volatile.Read(ref _messagesRead);

    public async ValueTask ConsumeAsync(string queue, QueueUse use, CancellationToken cancel)
    {
        _unread.TryAdd(queue, 0);
        if (use == QueueUse.ParkedIndex) _notes = queue;
        try
        {
            await _channel.BasicQosAsync(0, (ushort)BrokerLimits.InHandMax(use), global: false, cancel);
            await _channel.BasicConsumeAsync(queue, autoAck: false, new Consumer(this, queue), cancel);
        }
        catch (Exception fault) when (BrokerFault.IsOne(fault) && !cancel.IsCancellationRequested)
        {
            throw Lose(fault.Message);
        }
    }

    public async ValueTask<BrokerMessage> ReadAsync(CancellationToken cancel)
    {
        var message = await NextAsync(cancel);
        if (message.Queue != _notes) Interlocked.Increment(ref _inHand);
        Interlocked.Increment(ref _messagesRead);
        _unread.AddOrUpdate(message.Queue, 0, static (_, unread) => unread - 1);
        return message;
    }

    public void Acknowledge(BrokerMessage message)
    {
        if (!_acknowledgements.TryAdd(message.Tag)) return;
        if (message.Queue != _notes) Interlocked.Decrement(ref _inHand);
        // The pooled buffer is returned only on acknowledgement, because after a lost session a writer may still be
        // sending its contents.
        if (MemoryMarshal.TryGetArray(message.Body, out var body)) BufferPool.Return(body.Array!);
    }

    public async ValueTask<QueueDepth> InspectAsync(string queue, CancellationToken cancel)
    {
        try
        {
            var found = await _channel.QueueDeclarePassiveAsync(queue, cancel);
            var unread = found.MessageCount + _unread.GetValueOrDefault(queue);
            if (unread > 0 || !_unread.ContainsKey(queue) || !await IsMarkedAsync(queue, cancel))
                return new QueueDepth(unread, IsOwn: false);
            return new QueueDepth(_unread.GetValueOrDefault(queue), IsOwn: true);
        }
        catch (Exception fault) when (BrokerFault.IsOne(fault) && !cancel.IsCancellationRequested)
        {
            throw Lose(fault.Message);
        }
    }

    public async ValueTask DeleteAsync(string queue, CancellationToken cancel)
    {
        try
        {
            // Delete unconditionally, because quorum queues support neither if-unused nor if-empty. No other channel
            // becomes the queue's active consumer until this channel has closed.
            await _channel.QueueDeleteAsync(queue, ifUnused: false, ifEmpty: false, cancellationToken: cancel);
        }
        catch (Exception fault) when (BrokerFault.IsOne(fault) && !cancel.IsCancellationRequested)
        {
            throw Lose(fault.Message);
        }
    }

    public async ValueTask<long> CountAsync(string queue, CancellationToken cancel)
    {
        try
        {
            return (await _channel.QueueDeclarePassiveAsync(queue, cancel)).MessageCount;
        }
        catch (Exception fault) when (BrokerFault.IsOne(fault) && !cancel.IsCancellationRequested)
        {
            throw Lose(fault.Message);
        }
    }

    public async ValueTask DisposeAsync()
    {
        var isFirst = Interlocked.Exchange(ref _ended, 1) == 0;
        _delivered.Writer.TryComplete(new BrokerSessionLostException("the session was closed"));
        _proved.Set();
        await _stop.CancelAsync();
        await _proving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // send the queued acknowledgements, so that finished messages are not redelivered
        await _acknowledgements.StopAsync();
        if (isFirst)
        {
            using var late = new CancellationTokenSource(CloseTimeout, _time);
            try
            {
                await _channel.CloseAsync(late.Token);
            }
            catch (Exception fault) when (BrokerFault.IsOne(fault))
            {
                // The connection ended first, which closed the channel too.
            }
        }

        await _channel.DisposeAsync();
        _stop.Dispose();
    }

    /// <summary>Whether the session is open, and all fragments that it has read are acknowledged. Losing such a session
    /// cannot cause a duplicate push, because the broker redelivers only unacknowledged messages.</summary>
    private bool IsAtRest => Volatile.Read(ref _inHand) == 0 && Volatile.Read(ref _ended) == 0;

    /// <summary>Returns the next message. After an idle period, it first waits until the broker confirms that this
    /// session is alive, because the process may have been paused, and the message reassigned.</summary>
    private async ValueTask<BrokerMessage> NextAsync(CancellationToken cancel)
    {
        while (true)
        {
            await _delivered.Reader.WaitToReadAsync(cancel); // throws when the session has ended
            while (Volatile.Read(ref _ended) == 0
                && _time.GetElapsedTime(Volatile.Read(ref _provedAliveAt)) > AskWithoutNewsEvery)
            {
                _toAsk.Set();
                await _proved.WaitAsync(cancel);
            }

            if (_delivered.Reader.TryRead(out var message)) return message;
        }
    }

    /// <summary>Publishes a marker and waits for it. Only the queue's active consumer receives it, and only after all
    /// earlier messages.</summary>
    private async ValueTask<bool> IsMarkedAsync(string queue, CancellationToken cancel)
    {
        var id = Guid.NewGuid();
        var came = _marks[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancel, _stop.Token);
        late.CancelAfter(MarkWaitMax);
        try
        {
            if (await _mark(queue, id.ToByteArray(), late.Token) != PublishOutcome.Confirmed) return false;
            await came.Task.WaitAsync(late.Token);
            return true;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return false;
        }
        finally
        {
            _marks.TryRemove(id, out _);
        }
    }

    /// <summary>Periodically checks that the session is alive, by asking the leader of each queue whether it still has
    /// a consumer. The request takes the same path as a message. Ends the session if the checks fail for longer than
    /// <see cref="BrokerLimits.LeaseMax"/>.</summary>
    private async Task ProveAsync(CancellationToken cancel)
    {
        try
        {
            for (long? unknownSince = null; ;)
            {
                if (IsAtRest && unknownSince is null) await _resting.RestAsync(_toAsk, cancel);
                else await _toAsk.WaitAsync(AskWithoutNewsEvery, _time, cancel);
                var early = AskEvery - _time.GetElapsedTime(Volatile.Read(ref _provedAliveAt));
                if (early > TimeSpan.Zero) await Task.Delay(early, _time, cancel);
                var asked = _time.GetTimestamp();
                if (await IsKnownAsync(cancel))
                {
                    unknownSince = null;
                    Volatile.Write(ref _provedAliveAt, asked);
                    _proved.Set();
                }
                else if (_time.GetElapsedTime(unknownSince ??= asked) > BrokerLimits.LeaseMax)
                {
                    Lose("the broker no longer has this session's consumers");
                    return;
                }
            }
        }
        catch (Exception fault) when (BrokerFault.IsOne(fault) && !cancel.IsCancellationRequested)
        {
            Lose(fault.Message);
        }
    }

    private async ValueTask<bool> IsKnownAsync(CancellationToken cancel)
    {
        var isKnown = _channel.IsOpen;
        foreach (var queue in _unread.Keys)
            isKnown &= (await _channel.QueueDeclarePassiveAsync(queue, cancel)).ConsumerCount > 0;
        return isKnown;
    }

    private void Deliver(Consumer consumer, ulong tag, bool isRedelivered, string? type, ReadOnlySpan<byte> body)
    {
        if (type == MarkType)
        {
            _acknowledgements.AddAlone(tag);
            if (body.Length == 16 && _marks.TryGetValue(new Guid(body), out var awaited)) awaited.TrySetResult();
            return;
        }

        _events.Consumed(isRedelivered);
        _acknowledgements.Delivered(tag);
        _unread.AddOrUpdate(consumer.Queue, 1, static (_, unread) => unread + 1);
        var rented = BufferPool.Rent(body.Length);
        body.CopyTo(rented);
        _delivered.Writer.TryWrite(
            new BrokerMessage(consumer.Queue, tag, rented.AsMemory(0, body.Length), isRedelivered));
        _toAsk.Set();
    }

    private Task EndedAsync(string reason)
    {
        Lose(reason);
        return Task.CompletedTask;
    }

    private BrokerSessionLostException Lose(string reason)
    {
        var lost = new BrokerSessionLostException(reason);
        _delivered.Writer.TryComplete(lost);
        if (Interlocked.Exchange(ref _ended, 1) == 0) _events.SessionLost(reason);
        _proved.Set();
        _resting.AskAll();
        return lost;
    }

    private sealed class Consumer(RabbitMqSession session, string queue)
        : AsyncDefaultBasicConsumer(session._channel)
    {
        public string Queue => queue;

        public override Task HandleBasicDeliverAsync(
            string consumerTag, ulong deliveryTag, bool redelivered, string exchange, string routingKey,
            IReadOnlyBasicProperties properties, ReadOnlyMemory<byte> body,
            CancellationToken cancellationToken = default)
        {
            session.Deliver(this, deliveryTag, redelivered, properties.Type, body.Span);
            return Task.CompletedTask;
        }

        /// <summary>Ends the session when the broker cancels the consumer.</summary>
        public override Task HandleBasicCancelAsync(
            string consumerTag, CancellationToken cancellationToken = default) =>
            session.EndedAsync($"the broker cancelled the consumer of {queue}");
    }
}
