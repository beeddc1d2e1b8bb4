using System.Collections.Concurrent;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>A node's client for the RabbitMQ cluster. It has one connection for publishing and one for consuming,
/// because a broker in alarm stops reading from the first, and must still receive acknowledgements on the
/// second.</summary>
internal sealed class RabbitMqBroker : IBroker, INodeMessages, IAsyncDisposable
{
    private static readonly TimeSpan DeclareAgainAfter = TimeSpan.FromSeconds(1);

    private readonly BrokerEvents _events;
    private readonly TimeProvider _time;
    private readonly BrokerConnection _publishing;
    private readonly BrokerConnection _consuming;
    private readonly ShardCount _shards;
    private readonly QueueDeclarations _queues;
    private readonly Publisher _publisher;
    private readonly QueueMover _mover;
    private readonly QueueProbe _probe;
    private readonly NodeMessages _messages;
    private readonly RestingSessions _resting;
    private readonly ConcurrentDictionary<string, QueueUse> _uses = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task[] _work;

    /// <summary>Starts connecting in the background, and keeps reconnecting until it is disposed.</summary>
    public RabbitMqBroker(
        RabbitMqOptions options, NodeEvents routing, BrokerEvents events, TimeProvider time, Random random)
    {
        Supervisor = new Supervisor("broker", "broker", routing, time);
        _events = events;
        _time = time;
        _publishing = new BrokerConnection("publishing", options, events, time, new Random(random.Next()));
        _consuming = new BrokerConnection("consuming", options, events, time, new Random(random.Next()));
        _shards = new ShardCount(_consuming, options, events, time);
        _queues = new QueueDeclarations(options, events, time);
        _publisher = new Publisher(_publishing, TryDeclareAsync, events, time);
        _probe = new QueueProbe(_publishing, events, time);
        _mover = new QueueMover(_consuming, _queues, _publisher, events, time);
        _messages = new NodeMessages(_publishing, _consuming, options, events, time);
        _resting = new RestingSessions(time);
        _work =
        [
            Run("publishing connection", _publishing.RunAsync),
            Run("consuming connection", _consuming.RunAsync),
            Run("shard count", _shards.RunAsync),
            Run("publisher", _publisher.RunAsync),
            Run("node messages", _messages.RunAsync),
            Run("resting sessions", _resting.RunAsync),
            .. options.ReturnOf is { } returnOf ? new[] { Run("given up messages", new GivenUpMessages(
                _consuming, _queues, _publisher, options.GivenUpQueue, returnOf, events, time).RunAsync) } : [],
        ];
        Task Run(string name, Func<CancellationToken, Task> run) => Supervisor
            .CreateChild(name, "loop", $"broker {name}").RunAsync(run, RestartPolicy.Forever, _stop.Token);
    }

    /// <summary>Supervises the client's background loops, such as the connections and the publisher.</summary>
    public Supervisor Supervisor { get; }

    public BrokerStatus Status
    {
        get
        {
            var (error, refusal) = (_publishing.LastError ?? _consuming.LastError, _shards.Refusal);
            List<Fault> risks = [.. _queues.Risks, .. _events.RisksLately()];
            var isConnected = _publishing.IsConnected && _consuming.IsConnected;
            return new(isConnected, _publishing.Node, _publishing.BlockedBy, error?.Message ?? "")
            {
                TroubledSince = new[] { _publishing.TroubledSince, _consuming.TroubledSince }.Min(),
                Refusal = refusal?.Message ?? "",
                Risks = risks.ConvertAll(risk => risk.Message),
                ConnectionFault = error,
                ShardFault = refusal,
                QueueFaults = risks,
            };
        }
    }

    public async ValueTask DeclareAsync(string queue, QueueUse use, CancellationToken cancel)
    {
        _uses[queue] = use;
        while (true)
        {
            var connection = await _consuming.GetAsync(cancel);
            await _shards.AdmittedAsync(cancel);
            if (await _queues.TryDeclareAsync(connection, queue, use, cancel)) return;
            await Task.Delay(DeclareAgainAfter, _time, cancel);
        }
    }

    public ValueTask<bool> HasLeaderAsync(string queue, CancellationToken cancel) =>
        _probe.HasLeaderAsync(queue, cancel);

    public ValueTask<bool> MoveAsync(string from, string to, CancellationToken cancel) =>
        _mover.MoveAsync(from, to, cancel);

    public Task<PublishOutcome> PublishAsync(string queue, ReadOnlyMemory<byte> message, CancellationToken cancel) =>
        _publisher.PublishAsync(queue, message, type: null, cancel);

    public async ValueTask<IBrokerSession> OpenSessionAsync(CancellationToken cancel)
    {
        while (true)
        {
            var connection = await _consuming.GetAsync(cancel);
            try
            {
                var channel = await connection.CreateChannelAsync(cancellationToken: cancel);
                return new RabbitMqSession(channel, MarkAsync, _resting, _events, _time);
            }
            catch (Exception fault) when (BrokerFault.IsOne(fault) && !cancel.IsCancellationRequested)
            {
                await Task.Delay(DeclareAgainAfter, _time, cancel); // BrokerConnection reports the failure
            }
        }
    }

    public ValueTask<bool> SendAsync(string? node, ReadOnlyMemory<byte> message, CancellationToken cancel) =>
        _messages.SendAsync(node, message, cancel);

    public ValueTask<ReadOnlyMemory<byte>> ReceiveAsync(CancellationToken cancel) => _messages.ReceiveAsync(cancel);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        foreach (var task in _work) await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _publisher.Dispose();
        _messages.Dispose();
        _stop.Dispose();
    }

    private Task<PublishOutcome> MarkAsync(string queue, ReadOnlyMemory<byte> mark, CancellationToken cancel) =>
        _publisher.PublishAsync(queue, mark, RabbitMqSession.MarkType, cancel);

    private async ValueTask<bool> TryDeclareAsync(string queue, CancellationToken cancel) =>
        _consuming.Current is { } connection && _uses.TryGetValue(queue, out var use)
        && await _queues.TryDeclareAsync(connection, queue, use, cancel);
}
