using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Committing;

/// <summary>The inbox of <see cref="CommitterLoop"/>. It collects the fragments, positions and acknowledgements to
/// commit. Thread-safe.</summary>
internal sealed class Committer : ISourcePositions
{
    /// <summary>This many sealed bytes are committed without waiting for more.</summary>
    public const int GroupBytes = 1024 * 1024;

    /// <summary>Most compressed bytes that wait here. When there are more, builders wait, their mailboxes fill, and
    /// sources stop reading. All of it can be one commit, so a spool has to be several times as large.</summary>
    public const int PendingBytesMax = 4 * 1024 * 1024;

    private const int PendingCountMax = 100_000;

    private readonly Lock _gate = new();
    private readonly ByteGate _room = new(PendingBytesMax, PendingCountMax);

    // These fields are guarded by the lock.
    private readonly List<PendingFragment> _submitted = [];
    private readonly List<TaskCompletionSource> _flushes = [];
    private readonly List<Step> _steps = [];
    private readonly PendingAcknowledgements _acknowledged = new();
    private readonly List<SourceKey> _forgotten = [];
    private long _submittedBytes;
    private bool _isAwaited; // a sender waits for the commit of submitted fragments or held lines
    private bool _isStopping;

    /// <param name="committed">Positions that are durable already.</param>
    public Committer(IReadOnlyList<SourcePosition> committed)
    {
        Positions = new PositionLedger(committed, Work.Set) { Awaited = RequestUrgentCommit };
        IsNew = committed.Count == 0;
    }

    public bool IsNew { get; }

    /// <summary>Set when there is something to commit.</summary>
    public Signal Work { get; } = new();

    /// <summary>Set when the next commit should start without waiting for more data.</summary>
    public Signal Urgent { get; } = new();

    /// <summary>Positions and checkpoints of all sources.</summary>
    public PositionLedger Positions { get; }

    /// <summary>Fragments that the running <see cref="Step"/> has stored, which the loop then passes to their lanes.
    /// Only steps and the loop may use it.</summary>
    public Queue<(Fragment Fragment, bool IsInDoubt)> StoredByStep { get; } = new();

    /// <summary>Bytes of the fragments that wait for a commit.</summary>
    public long PendingBytes => _room.Bytes;

    /// <summary>Takes over a sealed fragment. Waits while too many bytes wait for a commit.</summary>
    public async ValueTask SubmitAsync(PendingFragment pending, CancellationToken cancel)
    {
        await _room.EnterAsync(pending.Fragment.BytesHeld, cancel);
        bool changesDue;
        lock (_gate)
        {
            _submitted.Add(pending);
            _submittedBytes += pending.Fragment.Body.Length;
            _isAwaited |= pending.IsAwaited;
            changesDue = _submitted.Count == 1 || _isAwaited || _submittedBytes >= GroupBytes;
        }

        Work.Set();
        if (changesDue) Urgent.Set();
    }

    /// <summary>Queues acknowledgements and dead letters, which are committed soon without waiting for more data. Never
    /// blocks.</summary>
    public void Acknowledge(IReadOnlyList<Acknowledgement> acknowledged, IReadOnlyList<DeadLetter> letters)
    {
        lock (_gate) _acknowledged.Add(acknowledged, letters);
        AnnounceDeadLetters(letters);
        WakeNow();
    }

    public void AnnounceDeadLetters(IReadOnlyList<DeadLetter> letters)
    {
        for (var i = 0; i < letters.Count; i++) DeadLettered?.Invoke(letters[i]);
    }

    internal event Action<DeadLetter>? DeadLettered;

    /// <summary>Returns when everything that was posted before is durable.</summary>
    public async ValueTask FlushAsync(CancellationToken cancel)
    {
        TaskCompletionSource flushed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate) _flushes.Add(flushed);
        WakeNow();
        await using var stopped = cancel.UnsafeRegister(
            static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token), flushed);
        await flushed.Task;
    }

    /// <summary>Runs a step that changes the spool, between two commits.</summary>
    /// <exception cref="IOException">The step failed. Other exception types are converted to this one.</exception>
    /// <param name="afterAcknowledgements">If true, all earlier acknowledgements are written to the spool before the
    /// step runs.</param>
    public async ValueTask RunBetweenCommitsAsync(
        Func<ValueTask> run, CancellationToken cancel, bool afterAcknowledgements = false)
    {
        var step = new Step(run, afterAcknowledgements, new(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_gate) _steps.Add(step);
        WakeNow();
        await using var stopped = cancel.UnsafeRegister(
            static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token), step.Done);
        await step.Done.Task;
    }

    /// <summary>Makes the loop commit all pending work and then return. Call it after the builders have
    /// stopped.</summary>
    public void Stop()
    {
        lock (_gate) _isStopping = true;
        WakeNow();
    }

    public async ValueTask<SourcePosition?> ResumeAsync(SourceKey source, CancellationToken cancel)
    {
        if (Positions.HasOutstanding(source)) await FlushAsync(cancel);
        return Positions.Restart(source);
    }

    public SourcePosition? Find(SourceKey source) => Positions.Find(source);

    public IReadOnlyList<SourcePosition> List(string component) => Positions.List(component);

    public IReadOnlyList<string> ListComponents() => Positions.ListComponents();

    public Checkpoint Begin(SourcePosition position) => Positions.Begin(position);

    public void Notify(SourceKey source, Action committed) => Positions.Notify(source, committed);

    public void Forget(SourceKey source)
    {
        Positions.Forget(source);
        lock (_gate) _forgotten.Add(source);
        Work.Set();
    }

    /// <summary>Moves all pending work into the given collections, for the next commit.</summary>
    /// <returns>Whether the loop should stop after this commit.</returns>
    public bool TakeAll(
        List<PendingFragment> fragments, PendingAcknowledgements acknowledged, List<SourceKey> forgotten,
        List<TaskCompletionSource> flushes)
    {
        lock (_gate)
        {
            TakeSubmitted(fragments);
            _acknowledged.MoveTo(acknowledged);
            forgotten.AddRange(_forgotten);
            _forgotten.Clear();
            flushes.AddRange(_flushes);
            _flushes.Clear();
            return _isStopping;
        }
    }

    /// <summary>Returns whether the next commit is urgent, and whether any fragments are waiting for it.</summary>
    public (bool IsUrgent, bool HasFragments) GetPending()
    {
        lock (_gate) return (IsUrgent, _submitted.Count > 0);
    }

    /// <returns>False if there are no acknowledgements, or other work is urgent too. Nothing is taken then.</returns>
    public bool TryTakeAcknowledged(PendingAcknowledgements acknowledged)
    {
        lock (_gate)
        {
            if (IsUrgent || _acknowledged.IsEmpty) return false;
            _acknowledged.MoveTo(acknowledged);
            return true;
        }
    }

    /// <param name="acknowledged">Receives the acknowledgements that were queued before the steps.</param>
    public Step[] TakeSteps(PendingAcknowledgements acknowledged)
    {
        lock (_gate)
        {
            _acknowledged.MoveTo(acknowledged);
            Step[] steps = [.. _steps];
            _steps.Clear();
            return steps;
        }
    }

    /// <summary>Takes the submitted fragments.</summary>
    public void TakeSubmitted(List<PendingFragment> fragments)
    {
        lock (_gate)
        {
            fragments.AddRange(_submitted);
            _submitted.Clear();
            _submittedBytes = 0;
            _isAwaited = false;
        }
    }

    /// <summary>Lifts or restores the limit on the bytes that builders may submit.</summary>
    public void AdmitAll(bool isOpen) => _room.Lift(isOpen);

    /// <summary>Releases a fragment's share of the pending limit, once the fragment is durable.</summary>
    public void Free(Fragment fragment) => _room.Exit(fragment.BytesHeld);

    /// <summary>Whether the next commit must start now. Read it under the lock.</summary>
    private bool IsUrgent =>
        _isAwaited || _submittedBytes >= GroupBytes || _flushes.Count + _steps.Count > 0 || _isStopping;

    private void RequestUrgentCommit()
    {
        lock (_gate) _isAwaited = true;
        Urgent.Set();
    }

    private void WakeNow()
    {
        Work.Set();
        Urgent.Set();
    }

    /// <summary>An action that runs between two commits, and the task that its caller awaits.</summary>
    public readonly record struct Step(Func<ValueTask> RunAsync, bool AfterAcknowledgements, TaskCompletionSource Done);
}
