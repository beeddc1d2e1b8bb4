using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>The actor of one shard. While the shard is assigned to this node, it owns the shard through successive
/// broker sessions.</summary>
internal sealed class ShardOwner(ShardId shard, DestinationSettings settings, TenantGates gates, ShardContext context)
{
    private static readonly RestartPolicy Restarts = new(
        int.MaxValue, TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(1));

    private readonly Supervisor _supervisor = context.Supervisor.CreateChild(
        $"{shard.Shard} of {shard.Destination}", "shard", $"shard {shard.Shard} of {shard.Destination}");

    private readonly Lock _gate = new();
    private readonly ShardMemory _memory = new(shard.Destination, gates, context);
    private readonly Signal _changed = new();
    private DestinationSettings _settings = settings;
    private bool _isWanted;
    private volatile bool _isEnded;
    private Action? _stop; // ends the current ownership
    private TaskCompletionSource _idle = Completed();
    private ShardOwnership? _ownership;

    /// <summary>The shard's state; null while this node does not own the shard.</summary>
    public ShardStatus? Status => Volatile.Read(ref _ownership)?.Status;

    /// <inheritdoc cref="OrphanedLanes.DiscardAsync"/>
    public ValueTask<long> DiscardAsync(string id, CancellationToken cancel) =>
        Volatile.Read(ref _ownership) is { } ownership ? ownership.DiscardAsync(id, cancel) : ValueTask.FromResult(0L);

    /// <inheritdoc cref="ShardOwnership.IsEmptyAsync"/>
    public async ValueTask<bool> IsEmptyAsync(CancellationToken cancel)
    {
        try
        {
            return Volatile.Read(ref _ownership) is { } ownership && await ownership.IsEmptyAsync(cancel);
        }
        catch (BrokerSessionLostException)
        {
            return false; // the lost session is logged elsewhere, and the client reconnects
        }
    }

    /// <summary>Starts acquiring the shard, or releasing it once running pushes have finished. Never blocks.</summary>
    /// <returns>Whether this changed anything.</returns>
    public bool Want(bool isWanted)
    {
        lock (_gate)
        {
            if (_isWanted == isWanted) return false;
            _isWanted = isWanted;
            if (!isWanted) _stop?.Invoke();
        }

        _changed.Set();
        return true;
    }

    /// <summary>Applies new settings. Returns when nothing uses the old ones.</summary>
    public async ValueTask ApplyAsync(DestinationSettings settings)
    {
        Task idle;
        lock (_gate)
        {
            _settings = settings;
            _stop?.Invoke();
            idle = _idle.Task;
        }

        await idle;
    }

    /// <summary>Releases the shard permanently. <see cref="RunAsync"/> then returns.</summary>
    public void End()
    {
        lock (_gate)
        {
            _isEnded = true;
            _stop?.Invoke();
        }

        _changed.Set();
    }

    /// <summary>Runs until <see cref="End"/>.</summary>
    public Task RunAsync() => _supervisor.RunAsync(RunOnceAsync, Restarts, CancellationToken.None);

    private async Task RunOnceAsync(CancellationToken cancel)
    {
        while (true)
        {
            using var stop = new CancellationTokenSource();
            if (Begin(stop.Cancel) is not { } settings)
            {
                if (_isEnded) return;
                await _changed.WaitAsync(cancel);
                continue;
            }

            try
            {
                await OwnAsync(settings, stop.Token);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // The ownership was stopped before it had started.
            }
            catch (BrokerSessionLostException)
            {
                // The lost session is already logged, and the client reconnects.
                await Task.Delay(ShardLimits.LookEvery, context.Time, cancel);
            }
            finally
            {
                Finish();
            }
        }
    }

    /// <returns>Null if this node should not own the shard, or the actor has ended.</returns>
    private DestinationSettings? Begin(Action stop)
    {
        lock (_gate)
        {
            if (_isEnded || !_isWanted) return null;
            _stop = stop;
            _idle = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _settings;
        }
    }

    private void Finish()
    {
        lock (_gate)
        {
            _stop = null;
            _idle.SetResult();
        }
    }

    private async Task OwnAsync(DestinationSettings settings, CancellationToken stop)
    {
        var (broker, names) = (context.Broker, context.Names);
        var (index, queue) = (
            names.ParkedIndex(shard.Destination, shard.Shard), names.Shard(shard.Destination, shard.Shard));
        // Declare the queues concurrently, because creating one may take some seconds.
        await Task.WhenAll(
            broker.DeclareAsync(names.DeadLetters(shard.Destination), QueueUse.DeadLetters, stop).AsTask(),
            broker.DeclareAsync(index, QueueUse.ParkedIndex, stop).AsTask(),
            broker.DeclareAsync(queue, QueueUse.Shard, stop).AsTask());
        // Reading a queue without a leader would close the connection, which the other shards share. The broker's
        // status names such a queue. The check itself takes a while, so the caller retries without a delay.
        if (!await broker.HasLeaderAsync(index, stop) || !await broker.HasLeaderAsync(queue, stop)) return;
        await using var session = await broker.OpenSessionAsync(stop);
        using var ownership = new ShardOwnership(shard, settings, session, _memory, gates, _supervisor, context);
        Volatile.Write(ref _ownership, ownership);
        try
        {
            await ownership.RunAsync(stop);
        }
        finally
        {
            Volatile.Write(ref _ownership, null);
        }
    }

    private static TaskCompletionSource Completed()
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        done.SetResult();
        return done;
    }
}
