using System.Collections.Concurrent;
using System.Globalization;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Publishes messages to the broker, and returns the outcome of each.</summary>
/// <remarks>It uses one channel with publisher confirms. If the channel closes, the outcome of its unconfirmed messages
/// is unknown, and a new channel is opened.</remarks>
internal sealed class Publisher : IDisposable
{
    /// <summary>The maximum size of the messages that the broker has not confirmed yet. Further messages wait for
    /// room.</summary>
    public const long WindowBytes = 32L << 20;

    // The maximum number of unconfirmed messages. It is below the 128 messages of the client library's socket queue, so
    // that sending never blocks on a broker that has stopped reading.
    private const int WindowCount = 64;

    // How long to wait for a confirm before opening a new channel. A queue's leader election takes far less.
    private static readonly TimeSpan ConfirmWaitMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReopenAfter = TimeSpan.FromMilliseconds(250);

    // How long the broker's size limit is remembered. Meanwhile, larger messages fail without being sent, because each
    // of them would close the channel that all lanes share. Afterwards they are tried again, because an operator may
    // have raised the limit.
    private static readonly TimeSpan SizeLimitLasts = TimeSpan.FromSeconds(10);

    private readonly BrokerConnection _connection;
    private readonly BrokerEvents _events;
    private readonly TimeProvider _time;
    private readonly Func<string, CancellationToken, ValueTask<bool>> _declareAgain;
    private readonly ConcurrentDictionary<string, bool> _missing = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _turn = new(1, 1); // a lock for sending; its waiters are served in arrival order
    private readonly Signal _changed = new();
    private readonly Signal _toLook = new(); // set when a message is sent, or the channel closes
    private volatile OpenChannel? _open;
    private volatile SizeLimit? _sizeLimit;

    /// <param name="declareAgain">Recreates a missing queue. Returns false if that is not possible now.</param>
    public Publisher(
        BrokerConnection connection, Func<string, CancellationToken, ValueTask<bool>> declareAgain,
        BrokerEvents events, TimeProvider time)
    {
        _connection = connection;
        _declareAgain = declareAgain;
        _events = events;
        _time = time;
        connection.Changed = _changed.Set;
    }

    /// <param name="type">The AMQP message type, which is normally null. It identifies Weir's own marker messages, and
    /// <see cref="GivenUpMessages"/> stores the target queue of a requeued message in it.</param>
    public async Task<PublishOutcome> PublishAsync(
        string queue, ReadOnlyMemory<byte> message, string? type, CancellationToken cancel)
    {
        var started = _time.GetTimestamp();
        Task<PublishOutcome> sent;
        await _turn.WaitAsync(cancel);
        try
        {
            sent = await SendAsync(queue, message, type, cancel);
        }
        finally
        {
            _turn.Release();
        }

        var outcome = await sent.WaitAsync(cancel);
        _events.Published(outcome, message.Length, _time.GetElapsedTime(started));
        if (outcome == PublishOutcome.Confirmed) _events.QueueAnswered(queue);
        return outcome;
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                var connection = await _connection.GetAsync(cancel);
                await using var channel = await connection.CreateChannelAsync(
                    new CreateChannelOptions(
                        publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: false),
                    cancel);
                await UseAsync(channel, cancel);
            }
            catch (Exception fault) when (BrokerFault.IsOne(fault) && !cancel.IsCancellationRequested)
            {
                // The connection has ended, which BrokerConnection reports.
            }

            await Task.Delay(ReopenAfter, _time, cancel);
        }
    }

    public void Dispose() => _turn.Dispose();

    private async ValueTask UseAsync(IChannel channel, CancellationToken cancel)
    {
        var window = new ConfirmWindow(WindowBytes, WindowCount);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        channel.ChannelShutdownAsync += (_, _) => Done(() =>
        {
            ended.TrySetResult();
            _toLook.Set();
        });
        channel.BasicAcksAsync += (_, ack) => Answer(window, ack.DeliveryTag, ack.Multiple, PublishOutcome.Confirmed);
        channel.BasicNacksAsync += (_, nack) => Answer(window, nack.DeliveryTag, nack.Multiple, PublishOutcome.Refused);
        channel.BasicReturnAsync += (_, returned) => Done(() => Return(window, returned));
        _open = new OpenChannel(channel, window);
        try
        {
            while (channel.IsOpen)
            {
                var before = _time.GetTimestamp() - (long)(ConfirmWaitMax.TotalSeconds * _time.TimestampFrequency);
                if (_connection.BlockedBy.Length == 0 && window.QueuesSilentSince(before) is { Count: > 0 } silent)
                {
                    _events.ConfirmsMissing(window.Count, ConfirmWaitMax);
                    foreach (var queue in silent) _events.QueueSilent(queue, ConfirmWaitMax);
                    return;
                }

                if (window.Count == 0) await _toLook.WaitAsync(cancel);
                await Task.WhenAny(ended.Task, Task.Delay(LookEvery, _time, cancel));
                cancel.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            _open = null;
            Abandon(channel, window);
            _changed.Set();
        }
    }

    /// <summary>Sends one message, and waits while the confirm window is full. The caller must hold
    /// <see cref="_turn"/>.</summary>
    private async ValueTask<Task<PublishOutcome>> SendAsync(
        string queue, ReadOnlyMemory<byte> message, string? type, CancellationToken cancel)
    {
        if (_sizeLimit is { } limit && message.Length > limit.Bytes && _time.GetElapsedTime(limit.At) < SizeLimitLasts)
            return Task.FromResult(PublishOutcome.TooLarge);
        if (_missing.ContainsKey(queue))
        {
            if (!await _declareAgain(queue, cancel)) return Task.FromResult(PublishOutcome.NotSent);
            _missing.TryRemove(queue, out _);
        }

        while (true)
        {
            if (_open is not { Channel.IsOpen: true } open || _connection.BlockedBy.Length > 0)
                return Task.FromResult(PublishOutcome.NotSent);
            if (!open.Window.TryAdd(queue, message.Length, _time.GetTimestamp(), out var tag, out var outcome))
            {
                await _changed.WaitAsync(cancel);
                continue;
            }

            _toLook.Set();
            if (!outcome.IsCompleted) await WriteAsync(open, queue, message, type, tag);
            return outcome;
        }
    }

    /// <summary>Publishes a message on the channel. The client library copies the body before it reaches the
    /// socket.</summary>
    private async ValueTask WriteAsync(
        OpenChannel open, string queue, ReadOnlyMemory<byte> message, string? type, ulong tag)
    {
        var properties = new BasicProperties
        {
            Persistent = true,
            MessageId = tag.ToString(CultureInfo.InvariantCulture), // identifies the message if it is returned
            Type = type,
        };
        try
        {
            await open.Channel.BasicPublishAsync(
                "", queue, mandatory: true, properties, message, CancellationToken.None);
        }
        catch (Exception fault) when (BrokerFault.IsOne(fault))
        {
            Abandon(open.Channel, open.Window); // the channel is closed, so no confirm will arrive
        }
    }

    private void Abandon(IChannel channel, ConfirmWindow window)
    {
        var bytesMax = BrokerFault.MessageBytesMaxIn(channel.CloseReason);
        if (bytesMax is { } bytes) _sizeLimit = new SizeLimit(bytes, _time.GetTimestamp());
        window.Abandon(bytesMax);
    }

    private Task Answer(ConfirmWindow window, ulong tag, bool upTo, PublishOutcome outcome)
    {
        window.Answer(tag, upTo, outcome);
        _changed.Set();
        return Task.CompletedTask;
    }

    private void Return(ConfirmWindow window, BasicReturnEventArgs returned)
    {
        _missing[returned.RoutingKey] = true;
        if (ulong.TryParse(returned.BasicProperties.MessageId, CultureInfo.InvariantCulture, out var tag))
            window.Return(tag);
    }

    private static Task Done(Action action)
    {
        action();
        return Task.CompletedTask;
    }

    private sealed record OpenChannel(IChannel Channel, ConfirmWindow Window);

    private sealed record SizeLimit(long Bytes, long At);
}
