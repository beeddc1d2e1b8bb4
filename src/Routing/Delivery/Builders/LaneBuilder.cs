using System.Globalization;
using System.Threading.Channels;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Builders;

/// <summary>A message to a builder: a batch to append or a request to seal. An empty message makes
/// it check the time.</summary>
/// <param name="ReadAhead">The read-ahead gate that the batch has entered, and must leave once it is appended; null if
/// it entered none.</param>
internal readonly record struct BuilderMessage(IBatch? Batch, TaskCompletionSource? Sealed, ByteGate? ReadAhead = null);

/// <summary>Identifies a builder by the properties that all its fragments share.</summary>
/// <param name="Source">The source component, so that the ledger can attribute rejected lines to it.</param>
/// <param name="Endpoint">The only endpoint that gets the fragments; empty if all endpoints of the destination
/// do.</param>
internal readonly record struct BuilderKey(FragmentKey Fragments, string Source, string Endpoint = "")
{
    /// <inheritdoc cref="Fragment.IsSurplus"/>
    public bool IsSurplus { get; init; }

    /// <summary>The endpoints on the route of the builder's streams; null if the destination has no routes.</summary>
    public EndpointChoice? Choice { get; init; }

    /// <inheritdoc cref="Fragment.KeepsEndpoints"/>
    public bool KeepsEndpoints { get; init; }

    public GateKey Lanes => new(Fragments, Choice);

    /// <summary>The builder's name in the actor tree, such as <c>loki.write.default
    /// loki.source.file.logs</c>.</summary>
    public string Name => string.Join(' ', new[]
    {
        Fragments.Destination, Choice is null ? Endpoint : DescribeChoice(Choice), Fragments.Tenant,
        Describe("", PartitionNumber.GetShard(Fragments.Partition)),
        Describe("side lane ", PartitionNumber.GetSide(Fragments.Partition)), Source, IsSurplus ? "surplus" : "",
    }.Where(part => part.Length > 0));

    private static string DescribeChoice(EndpointChoice choice) =>
        string.Join('+', choice.Endpoints.Select(DisplayUrl.ShowEndpoint));

    private static string Describe(string prefix, int number) =>
        number > 0 ? prefix + number.ToString(CultureInfo.InvariantCulture) : "";
}

/// <summary>The worker that turns batches of one source component, tenant and partition into fragments.</summary>
internal sealed class LaneBuilder : ISealer, IDisposable
{
    // The mailbox holds more messages than the destination admits batches, so that a request to seal always fits.
    private const int MailboxMax = Destination.BatchesMax + 32;

    // The read-ahead limit for sources that can read their lines later. A few full batches keep the builder busy, and
    // more would only use memory.
    private const int ReadAheadBytesMax = 1280 * 1024;

    // A source appends batches up to this size on its own thread. Larger batches are worth a second core.
    private const int AppendedBytesMax = 64 * 1024;

    private readonly Worker<BuilderMessage> _worker;
    private readonly Task _run;
    private readonly SealBarrier _barrier;
    private readonly ByteGate _gate;
    private readonly ByteGate _readAhead = new(ReadAheadBytesMax, Destination.BatchesMax);
    private readonly CancellationTokenSource _givenUp = new();
    private readonly TimeProvider _time;
    private readonly Lock _use = new();
    private int _posting; // batches that are being posted, or are in the worker's mailbox
    private BuilderBehavior? _resting; // the worker's behavior; null while the worker is using it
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
        _worker = new Worker<BuilderMessage>(
            context.Supervisor.CreateChild(key.Name, "builder", $"{destination.Id} builder"),
            MailboxMax,
            () => new Turns(this, new BuilderBehavior(key, destination, context, LookAtClock)),
            RestartPolicy.Forever);
        _barrier.Add(this);
        _run = _worker.RunAsync(_givenUp.Token);
    }

    /// <summary>Tracks which metric metadata was sent recently.</summary>
    public SentMetadata Metadata { get; }

    /// <summary>Whether the builder was retired for being idle. It then accepts no more batches, and its destination
    /// stops it.</summary>
    public bool IsRetired => Volatile.Read(ref _isRetired);

    /// <summary>Appends a small batch on the caller's thread and takes ownership of it, if the worker has no other
    /// batch to append.</summary>
    /// <remarks>Waking the worker costs more than appending a few lines. The worker would also be scheduled behind all
    /// sources that woke at the same time, while their batches pile up.</remarks>
    /// <returns>False if the caller still owns the batch and has to post it.</returns>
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

    /// <summary>Posts a batch that the destination's gate has admitted, and takes ownership of it.</summary>
    /// <param name="mayWait">Whether the source may be blocked when the destination is full.</param>
    /// <returns>False if this builder was retired. The caller still owns the batch.</returns>
    /// <exception cref="ChannelClosedException">The builder is stopped. The caller still owns the batch, whose charge
    /// has been released from the gate.</exception>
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
            await _worker.PostAsync(new BuilderMessage(batch, null, entered), CancellationToken.None);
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

    /// <summary>Retires the builder if it has received no batch for this long. The caller must then stop it, which
    /// seals any fragment that is still open.</summary>
    public bool TryRetire(TimeSpan idle)
    {
        lock (_use) return _isRetired = _posting == 0 && _time.GetElapsedTime(_usedAt) >= idle;
    }

    public async ValueTask SealAsync(CancellationToken cancel)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await _worker.PostAsync(new BuilderMessage(null, done), cancel);
        }
        catch (ChannelClosedException)
        {
            return; // the builder has stopped, and has sealed everything
        }

        await using var stopped = cancel.UnsafeRegister(
            static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token), done);
        await done.Task;
    }

    /// <summary>Handles the remaining messages, seals the open fragment and stops the worker.</summary>
    /// <param name="cancel">Abandons the data that the spool has not stored yet. The sources read it again.</param>
    public async ValueTask StopAsync(CancellationToken cancel)
    {
        try
        {
            await SealAsync(cancel);
        }
        catch (OperationCanceledException)
        {
            // Not CancelAsync: it would leave the scheduling context that simulations use to order all steps.
            _givenUp.Cancel();
        }

        _worker.Complete();
        await using (cancel.UnsafeRegister(static state => ((CancellationTokenSource)state!).Cancel(), _givenUp))
        {
            await _run.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        while (_worker.TryTake(out var message)) Abandon(message);
        _barrier.Remove(this);
    }

    public void Dispose() => _givenUp.Dispose();

    private void Abandon(BuilderMessage message)
    {
        message.Sealed?.TrySetResult();
        if (message.Batch is not { } batch) return;
        _gate.Exit(Destination.ChargeOf(batch));
        message.ReadAhead?.Exit(Destination.ChargeOf(batch));
        FanOut.Abandon(batch);
    }

    private void LookAtClock() => _worker.TryPost(default);

    /// <summary>Wraps the behavior so that sources can use it directly while the worker is between two
    /// messages.</summary>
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
