using System.Globalization;
using System.Threading.Channels;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Builders;

/// <summary>A message to a builder: a batch to append or a request to seal. An empty message makes
/// it check the time.</summary>
/// <param name="ReadAhead">The batch is behind this gate too.</param>
internal readonly record struct BuilderMessage(IBatch? Batch, TaskCompletionSource? Sealed, ByteGate? ReadAhead = null);

/// <summary>What the fragments of a builder have in common.</summary>
/// <param name="Source">The source component, so that the ledger knows whose lines an endpoint refused.</param>
/// <param name="Endpoint">The only endpoint that gets them; "": all of the destination do.</param>
internal readonly record struct BuilderKey(FragmentKey Fragments, string Source, string Endpoint = "")
{
    /// <summary>Its name in the tree of actors, such as <c>loki.write.default loki.source.file.logs</c>.</summary>
    public string Name => string.Join(' ', new[]
    {
        Fragments.Destination, Endpoint, Fragments.Tenant,
        Describe("", PartitionNumber.GetShard(Fragments.Partition)),
        Describe("side lane ", PartitionNumber.GetSide(Fragments.Partition)), Source,
    }.Where(part => part.Length > 0));

    private static string Describe(string prefix, int number) =>
        number > 0 ? prefix + number.ToString(CultureInfo.InvariantCulture) : "";
}

/// <summary>The actor that turns batches of one source component, tenant and partition into fragments.</summary>
internal sealed class LaneBuilder : ISealer, IDisposable
{
    // More than the destination's gate admits, so that a request to seal fits behind the batches.
    private const int MailboxMax = Destination.BatchesMax + 32;

    // Of lines that can be read later: a few full batches keep the builder busy, and more would only take memory.
    private const int ReadAheadBytesMax = 1280 * 1024;

    // A source appends up to this much itself. Larger batches are worth a second core.
    private const int AppendedBytesMax = 64 * 1024;

    private readonly Actor<BuilderMessage> _actor;
    private readonly Task _run;
    private readonly SealBarrier _barrier;
    private readonly ByteGate _gate;
    private readonly ByteGate _readAhead = new(ReadAheadBytesMax, Destination.BatchesMax);
    private readonly CancellationTokenSource _givenUp = new();
    private readonly TimeProvider _time;
    private readonly Lock _use = new();
    private int _posting; // batches that are on their way to the actor, or wait for it
    private BuilderBehavior? _resting; // null while the actor uses it
    private long _usedAt;
    private bool _isRetired;

    public BuilderKey Key { get; }

    public string Tenant => Key.Fragments.Tenant;

    public int Partition => Key.Fragments.Partition;

    public LaneBuilder(BuilderKey key, Destination destination, DeliveryContext context)
    {
        Key = key;
        _time = context.Time;
        _usedAt = _time.GetTimestamp();
        Metadata = new SentMetadata(_time);
        _barrier = context.Barrier;
        _gate = destination.Gate;
        _actor = new Actor<BuilderMessage>(
            context.Supervisor.CreateChild(key.Name, "builder", $"{destination.Id} builder"),
            MailboxMax,
            () => new Turns(this, new BuilderBehavior(key, destination, context, LookAtClock)),
            RestartPolicy.Forever);
        _barrier.Add(this);
        _run = _actor.RunAsync(_givenUp.Token);
    }

    /// <summary>Which metadata of samples was sent lately.</summary>
    public SentMetadata Metadata { get; }

    /// <summary>It was idle, and has nothing left to seal.</summary>
    public bool IsRetired => Volatile.Read(ref _isRetired);

    /// <summary>Takes over a small batch on the caller's thread, if the actor has no other one to append.</summary>
    /// <remarks>A wake of the actor costs more than a few lines do. And it would wait behind all sources that woke at
    /// the same time, while their batches pile up.</remarks>
    /// <returns>False: the caller still owns the batch, and posts it.</returns>
    public bool TryAppend(LogBatch batch)
    {
        if (batch.BytesUsed > AppendedBytesMax) return false;
        lock (_use)
        {
            if (_isRetired || _posting > 0 || _resting?.TryAppend(batch) != true) return false;
            _usedAt = _time.GetTimestamp();
        }

        return true;
    }

    /// <summary>Takes over a batch that the destination's gate has admitted.</summary>
    /// <param name="mayWait">The source waits where the destination is full.</param>
    /// <returns>False when it has ended and another builder has its place. The caller still owns the batch.</returns>
    /// <exception cref="ChannelClosedException">It is stopped. The caller still owns the batch, which
    /// has left the gate.</exception>
    public async ValueTask<bool> TryPostAsync(IBatch batch, int charge, bool mayWait, CancellationToken cancel)
    {
        lock (_use)
        {
            if (_isRetired) return false;
            _posting++;
            _usedAt = _time.GetTimestamp();
        }

        ByteGate? entered = null;
        try
        {
            if (mayWait && charge >= LogBatch.ArenaDefault
                && batch is LogBatch { Checkpoint.IsAwaited: false, Losses: null })
            {
                await _readAhead.EnterAsync(charge, cancel);
                entered = _readAhead;
            }

            batch.Checkpoint?.MarkSent();
            await _actor.PostAsync(new BuilderMessage(batch, null, entered), CancellationToken.None);
            return true;
        }
        catch (Exception refusal) when (refusal is ChannelClosedException or OperationCanceledException)
        {
            _gate.Exit(charge);
            entered?.Exit(charge);
            lock (_use) _posting--;
            throw;
        }
    }

    /// <summary>Accepts nothing more if no batch came for this long. By then everything is sealed.</summary>
    public bool TryRetire(TimeSpan idle)
    {
        lock (_use) return _isRetired = _posting == 0 && _time.GetElapsedTime(_usedAt) >= idle;
    }

    public async ValueTask SealAsync(CancellationToken cancel)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await _actor.PostAsync(new BuilderMessage(null, done), cancel);
        }
        catch (ChannelClosedException)
        {
            return; // it is stopped and has sealed everything
        }

        await using var stopped = cancel.UnsafeRegister(
            static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token), done);
        await done.Task;
    }

    /// <summary>Handles what is in the mailbox, seals and ends.</summary>
    /// <param name="cancel">Gives up what the spool has not stored. The sources read it again.</param>
    public async ValueTask StopAsync(CancellationToken cancel)
    {
        try
        {
            await SealAsync(cancel);
        }
        catch (OperationCanceledException)
        {
            _givenUp.Cancel(); // CancelAsync leaves the scheduling context, by which a simulation orders all steps
        }

        _actor.Complete();
        await using (cancel.UnsafeRegister(static state => ((CancellationTokenSource)state!).Cancel(), _givenUp))
        {
            await _run.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        while (_actor.TryTake(out var message)) Abandon(message);
        _barrier.Remove(this);
    }

    /// <summary>Call it after <see cref="StopAsync"/>.</summary>
    public void Dispose() => _givenUp.Dispose();

    private void Abandon(BuilderMessage message)
    {
        message.Sealed?.TrySetResult();
        if (message.Batch is not { } batch) return;
        _gate.Exit(Destination.ChargeOf(batch));
        message.ReadAhead?.Exit(Destination.ChargeOf(batch));
        FanOut.Abandon(batch);
    }

    private void LookAtClock() => _actor.TryPost(default);

    /// <summary>Leaves the behavior to the sources between two messages.</summary>
    private sealed class Turns(LaneBuilder owner, BuilderBehavior behavior) : IBehavior<BuilderMessage>
    {
        public async ValueTask HandleAsync(BuilderMessage message, CancellationToken cancel)
        {
            lock (owner._use)
            {
                owner._resting = null;
                if (message.Batch is not null) owner._posting--;
            }

            await behavior.HandleAsync(message, cancel);
            lock (owner._use) owner._resting = behavior;
        }

        public ValueTask DisposeAsync()
        {
            lock (owner._use) owner._resting = null;
            return behavior.DisposeAsync();
        }
    }
}
