using System.Diagnostics;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Committing;

// Not split: one loop owns the waiting fragments, their positions and the commit in progress.
/// <summary>Commits fragments, positions, acknowledgements and dead letters to the spool in groups.</summary>
/// <remarks>
/// A position is committed with, or after, the last fragment that has its lines, and no fragment is committed before
/// its positions can be (<see cref="CommitCut"/>). When several builders share the lines of a source, all of them seal
/// at once. The state survives a fault of the loop.
/// </remarks>
/// <param name="output">Receives each durable fragment in id order, and whether it is in doubt.</param>
internal sealed class CommitterLoop(
    Committer inbox, SealBarrier barrier, ISpool spool, Action<Fragment, bool> output, NodeEvents events,
    TimeProvider time)
{
    /// <summary>Shortest time between two commits of fragments when no sender waits for them. The first one after a
    /// quiet time is committed at once.</summary>
    private static readonly TimeSpan GroupInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The shortest time between commits that have only positions, because all their lines were dropped. After
    /// a crash, these lines are read and dropped again.</summary>
    public static readonly TimeSpan PositionsInterval = TimeSpan.FromSeconds(1);

    // When a fragment has waited this long for other builders, or this many bytes wait, all builders seal at once. That
    // makes smaller fragments, so it should be rare.
    private static readonly TimeSpan CutDelay = TimeSpan.FromSeconds(1);
    private const int CutBytes = 2 * 1024 * 1024;
    private const int CutAttemptsMax = 3;
    private static readonly TimeSpan CutPause = TimeSpan.FromMilliseconds(5);

    // After this long, assume that a checkpoint will never be released, and commit without its position. Duplicating
    // lines after a crash is better than a stalled lane.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan FullRetryInterval = TimeSpan.FromSeconds(1);

    // Shutdown does not wait for a broken disk. Uncommitted data is read or sent again after the next start.
    private const int StopAttemptsMax = 5;
    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(30));

    private readonly CommitterEvents _events = new(events);
    private readonly CommitCut _cut = new(inbox.Positions);

    // Scratch collections, which are empty between two commits.
    private readonly Dictionary<SourceKey, SourcePosition> _positions = [];
    // Sums the line counts for the ledger (notes). There is one note per batch and tenant, so a commit would otherwise
    // have megabytes of them.
    private readonly LedgerNotes _sums = new();

    // Taken from the inbox, and kept until a commit succeeds.
    private readonly List<PendingFragment> _waiting = [];
    private readonly List<PendingFragment> _round = [];
    private readonly List<Checkpoint> _ready = [];
    private readonly List<Checkpoint> _noted = [];
    private readonly List<LedgerNote> _notes = [];
    private readonly PendingAcknowledgements _acknowledged = new();
    private readonly List<SourceKey> _forgotten = [];
    private readonly List<TaskCompletionSource> _flushes = [];
    private readonly Queue<Committer.Step> _steps = new();
    private long? _waitingSince;
    private long? _groupedAt; // when fragments or positions were last considered for a commit
    private int _failures;
    private SpoolLimit? _full;
    private bool _isStopping;
    private bool _hasSealedAll; // all builders were sealed in this round, as flushes require

    /// <summary>Called for each fragment before it is stored. It may change the fragment's endpoints.</summary>
    public Action<Fragment>? Storing { get; init; }

    /// <summary>Called for each builder's fragment once it is durable. It must not block or keep the
    /// fragment.</summary>
    public Action<Fragment>? Stored { get; set; }

    /// <summary>Called after each round, in which backlogs may have grown or shrunk.</summary>
    public Action? Turned { get; init; }

    /// <summary>Runs until it is stopped or cancelled. A run after a fault resumes the pending work.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        events.Ledger.RequestCommit = inbox.Work.Set;
        var hasEnded = false;
        try
        {
            if (_isStopping && _failures >= StopAttemptsMax) CompleteFlushes(stopping: true);
            else await CommitUntilStoppedAsync(cancel);
            hasEnded = true;
        }
        finally
        {
            if (!hasEnded && !cancel.IsCancellationRequested)
            {
                _failures++;
                _events.CommitterFaulted();
                inbox.Work.Set(); // the next run resumes the work that this run has taken
            }
        }

        foreach (var pending in _round.Concat(_waiting)) pending.Abandon(); // the spool did not store it
        _round.Clear();
        _waiting.Clear();
    }

    private async Task CommitUntilStoppedAsync(CancellationToken cancel)
    {
        // Each round has these steps:
        // 1. Wait for work, and then until a commit is due, so that many fragments share one disk sync.
        // 2. Take the inbox, and run the steps that must lie between two commits, such as moves.
        // 3. Choose the fragments that can be stored together with their positions.
        // 4. Commit them in one transaction, and pass them to their lanes. After a failure, keep them and back off.
        // 5. Wake the callers that wait for a flush, and the sources that wait for room.
        var stopping = false;
        while (!stopping)
        {
            if (_full is not null) await inbox.Work.WaitAsync(FullRetryInterval, time, cancel);
            else if (_failures == 0 && _waiting.Count == 0 && _flushes.Count == 0) await inbox.Work.WaitAsync(cancel);
            await WaitForGroupAsync(cancel);
            _isStopping = TakeInbox();
            stopping = _isStopping;
            await RunStepsAsync(cancel);
            await ChooseAsync(stopping, cancel);
            if (_round.Count + _waiting.Count + _ready.Count + _notes.Count > 0) _groupedAt = time.GetTimestamp();
            var isDiskWorking = await TryCommitAsync(cancel);
            if (!isDiskWorking)
            {
                // A stop waits for a few more attempts, because the failure may be brief.
                if (_failures < StopAttemptsMax) stopping = false;
                await Task.Delay(Retries.Delay(_failures), time, cancel);
            }

            CompleteFlushes(stopping);
            Turned?.Invoke();
        }
    }

    /// <summary>Waits until a commit is due. Meanwhile it commits acknowledgements.</summary>
    /// <remarks>Acknowledgements are committed early because they need no disk sync, and because their fragments would
    /// be sent again if the process were killed first.</remarks>
    private async ValueTask WaitForGroupAsync(CancellationToken cancel)
    {
        while (true)
        {
            var left = GetTimeUntilDue();
            if (left <= TimeSpan.Zero) return;
            await inbox.Urgent.WaitAsync(left, time, cancel);
            if (_failures > 0 || !inbox.TryTakeAcknowledged(_acknowledged)) continue;
            try
            {
                await CommitAcknowledgedAsync(cancel);
                Turned?.Invoke();
            }
            catch (IOException failure)
            {
                NoteFailure(failure);
                return;
            }
        }
    }

    private TimeSpan GetTimeUntilDue()
    {
        var (isUrgent, hasFragments) = inbox.GetPending();
        if (isUrgent || _groupedAt is null) return TimeSpan.Zero;
        var interval = hasFragments || _waiting.Count + _round.Count > 0 ? GroupInterval : PositionsInterval;
        return interval - time.GetElapsedTime(_groupedAt.Value);
    }

    /// <returns>Whether the loop ends after this commit.</returns>
    private bool TakeInbox()
    {
        var known = _forgotten.Count;
        var isStopping = inbox.TakeAll(_waiting, _acknowledged, _forgotten, _flushes);
        for (var i = known; i < _forgotten.Count; i++)
            _ready.RemoveAll(checkpoint => checkpoint.Source == _forgotten[i]);
        return isStopping;
    }

    private async ValueTask RunStepsAsync(CancellationToken cancel)
    {
        foreach (var step in inbox.TakeSteps(_acknowledged)) _steps.Enqueue(step);
        while (_steps.TryDequeue(out var step))
        {
            try
            {
                if (step.AfterAcknowledgements) await CommitAcknowledgedAsync(cancel);
                await step.RunAsync();
                while (inbox.StoredByStep.TryDequeue(out var stored)) output(stored.Fragment, stored.IsInDoubt);
                step.Done.TrySetResult();
            }
            catch (IOException failure)
            {
                step.Done.TrySetException(failure);
            }
            finally
            {
                // Other exceptions go to the supervisor. The step's caller handles them like a disk failure.
                if (!step.Done.Task.IsCompleted)
                    step.Done.TrySetException(new IOException("the committer crashed: see the node's log"));
            }
        }
    }

    /// <summary>Chooses the fragments that can be committed, and releases their checkpoints.</summary>
    private async ValueTask ChooseAsync(bool stopping, CancellationToken cancel)
    {
        _hasSealedAll = false;
        if (_full is not null && !stopping) return; // first commit the fragments that did not fit earlier
        _hasSealedAll = _flushes.Count > 0;
        var first = _round.Count;
        if (_flushes.Count > 0) await SealAllAsync(cancel);
        else
        {
            _cut.Split(_waiting, _round);
            if (_waiting.Count > 0 && IsCutDue()) await SealAllAsync(cancel);
        }

        if (_waiting.Count == 0) _waitingSince = null;
        else _waitingSince ??= time.GetTimestamp();
        var mustForce = _waitingSince is { } since && (stopping || time.GetElapsedTime(since) > WaitMax);
        if (mustForce)
        {
            _events.CommitForced(_waiting.Count);
            _round.AddRange(_waiting);
            _waiting.Clear();
        }

        for (var i = first; i < _round.Count; i++)
            foreach (var checkpoint in _round[i].Checkpoints) checkpoint.Release();
        inbox.Positions.TakeReady(_ready, _noted);
        events.Ledger.TakeTo(_notes);
    }

    private bool IsCutDue()
    {
        var bytes = 0L;
        foreach (var pending in _waiting) bytes += pending.Fragment.Body.Length;
        return bytes >= CutBytes || (_waitingSince is { } since && time.GetElapsedTime(since) >= CutDelay);
    }

    /// <summary>Holds back new batches and seals all builders, until everything sealed can be
    /// committed together.</summary>
    private async ValueTask SealAllAsync(CancellationToken cancel)
    {
        barrier.Close();
        inbox.AdmitAll(true); // a builder that waits for room could not seal
        try
        {
            for (var attempt = 1; attempt <= CutAttemptsMax; attempt++)
            {
                await barrier.SealAsync(cancel);
                inbox.TakeSubmitted(_waiting);
                _cut.Split(_waiting, _round);
                if (_waiting.Count == 0) return;
                await Task.Delay(CutPause, time, cancel); // a batch was on its way to several builders
            }
        }
        finally
        {
            inbox.AdmitAll(false);
            barrier.Open();
        }
    }

    private bool HasUncommitted => !_acknowledged.IsEmpty
        || _round.Count + _ready.Count + _noted.Count + _notes.Count + _forgotten.Count > 0;

    /// <returns>False when the disk failed: wait and try again.</returns>
    private async ValueTask<bool> TryCommitAsync(CancellationToken cancel)
    {
        if (_failures == 0 && !HasUncommitted) return true;
        try
        {
            // An acknowledgement frees space, so it must not wait for a fragment that does not fit.
            if (_full is not null || _failures > 0) await CommitAcknowledgedAsync(cancel);
            if (HasUncommitted) await CommitRoundAsync(cancel);
        }
        catch (IOException failure)
        {
            NoteFailure(failure);
            return _failures == 0;
        }

        if (_full is not null) _events.SpoolHasRoom(spool.Usage);
        if (_failures > 0) _events.CommitsAgain();
        _full = null;
        _failures = 0;
        return true;
    }

    private void NoteFailure(IOException failure)
    {
        if (failure is SpoolFullException full)
        {
            if (_full != full.Limit || _failures > 0) _events.SpoolFull(full);
            _full = full.Limit;
            _failures = 0;
        }
        else
        {
            _full = null;
            _events.CommitFailed(++_failures, failure);
        }
    }

    private async ValueTask CommitAcknowledgedAsync(CancellationToken cancel)
    {
        if (_acknowledged.IsEmpty) return;
        try
        {
            await spool.CommitAsync(_acknowledged.AddTo(new SpoolTransaction()), cancel);
            _acknowledged.Clear();
        }
        catch (SpoolFullException) when (_acknowledged.HasLetters)
        {
            // A dead letter needs space and an acknowledgement frees some. So acknowledgements come first, then the
            // letters one by one.
            while (_acknowledged.First is { } first)
            {
                await spool.CommitAsync(first, cancel);
                _acknowledged.RemoveFirst();
            }
        }
    }

    /// <summary>Commits everything at once, or as much as there is room for, in order.</summary>
    /// <exception cref="SpoolFullException">The next fragment, with those that cannot be separated
    /// from it, does not fit.</exception>
    private async ValueTask CommitRoundAsync(CancellationToken cancel)
    {
        var countMax = _round.Count;
        while (true)
        {
            var count = CommitPart.EndOf(_round, countMax);
            try
            {
                await CommitFirstAsync(count, cancel);
                if (_round.Count == 0) return;
                countMax = count;
            }
            catch (SpoolFullException) when (CommitPart.EndOf(_round, count / 2) < count)
            {
                countMax = count / 2;
            }
            catch (SpoolFullException) when (_isStopping && count > 0)
            {
                // The node is stopping, so commit without the fragments. Counts of lost lines and records of unread
                // input need no spool space, and must survive the shutdown.
                await CommitFirstAsync(0, cancel);
                throw;
            }
        }
    }

    private async ValueTask CommitFirstAsync(int count, CancellationToken cancel)
    {
        var started = time.GetTimestamp();
        var part = new CommitPart(_round, _ready, count);
        var positions = part.GetPositions(_positions);
        List<LedgerNote> notes = [.. _notes];
        part.AddNotes(_noted, _sums);
        _sums.TakeTo(notes);
        for (var i = 0; i < count; i++) Storing?.Invoke(_round[i].Fragment);
        Debug.Assert(_ready.TrueForAll(checkpoint => checkpoint.IsComplete), "a position would go before its lines");
        await spool.CommitAsync(
            _acknowledged.AddTo(new SpoolTransaction
            {
                Fragments = _round.GetRange(0, count).ConvertAll(pending => pending.Fragment),
                Positions = positions,
                Forgotten = _forgotten,
                Notes = notes,
            }),
            cancel);
        _events.Committed(count, time.GetElapsedTime(started));
        _ready.RemoveAll(part.IsBeforeRest);
        _noted.RemoveAll(part.IsBeforeRest);
        _notes.Clear();
        inbox.Positions.Committed(positions, _ready);
        _forgotten.Clear();
        _acknowledged.Clear();
        for (var i = 0; i < count; i++)
        {
            var fragment = _round[i].Fragment;
            Debug.Assert(i == 0 || _round[i - 1].Fragment.Id < fragment.Id, "lanes would change the order of lines");
            Stored?.Invoke(fragment);
            output(fragment, _round[i].IsInDoubt);
            inbox.Free(fragment);
            fragment.Release();
        }

        _round.RemoveRange(0, count);
    }

    private void CompleteFlushes(bool stopping)
    {
        var isDurable = _hasSealedAll && _full is null && _failures == 0 && _round.Count + _waiting.Count == 0;
        if (!isDurable && !stopping) return;
        foreach (var flush in _flushes)
        {
            if (isDurable) flush.TrySetResult();
            else flush.TrySetCanceled(CancellationToken.None);
        }

        _flushes.Clear();
    }
}
