using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Retries;

/// <summary>When a dead letter is tried without an operator.</summary>
/// <param name="At">Null if the letter waits for an event, such as the endpoint's next success.</param>
internal sealed record PlannedRetry(string Text, DateTimeOffset? At);

/// <summary>The dead letters of a node: their automatic retries, and what operators can do with them.
/// Thread-safe.</summary>
internal sealed class DeadLetterQueue
{
    /// <summary>The time limit for the lookups before a resend, which has to answer its operator within a few
    /// seconds.</summary>
    private static readonly TimeSpan LookupTimeMax = TimeSpan.FromSeconds(3);

    private readonly ISpool _spool;
    private readonly LaneSet _lanes;
    private readonly LetterResender _resender;
    private readonly DeliveryContext _context;
    private readonly RetryLoop _loop;

    /// <inheritdoc cref="RetryLoop"/>
    public DeadLetterQueue(
        ISpool spool, LaneSet lanes, LetterResender resender, DeliveryContext context, Func<LaneKey, bool> tryReadmit)
    {
        _spool = spool;
        _lanes = lanes;
        _resender = resender;
        _context = context;
        _loop = new RetryLoop(spool, lanes, resender, context, tryReadmit);
        if (IsRetrying) context.Committer.DeadLettered += _loop.Note;
    }

    /// <summary>The number of dead letters that need no operator.</summary>
    public long RetriedLetters =>
        _loop.Status.Where(group => group.Key.Step != LetterStep.AwaitReceiver).Sum(group => (long)group.Letters);

    /// <summary>A RabbitMQ fleet has only the remedies within a push.</summary>
    private bool IsRetrying => _context.Cluster?.Placeholder != LaneKey.Broker;

    public Task RunAsync(CancellationToken cancel) =>
        IsRetrying ? _loop.RunAsync(cancel) : Task.Delay(Timeout.InfiniteTimeSpan, _context.Time, cancel);

    /// <inheritdoc cref="GroupStatus.ListFaults"/>
    public IEnumerable<Fault> ListFaults() => GroupStatus.ListFaults(_loop.Status);

    /// <returns>Null if the letter waits for an operator.</returns>
    public PlannedRetry? FindRetry(LetterHeader letter)
    {
        var next = LetterRules.Decide(letter);
        var key = LetterIndex.FindKey(letter, next);
        var group = _loop.Status.FirstOrDefault(status => status.Key == key);
        if (group is null) return null;
        var at = next.NotBefore > group.NextAt ? next.NotBefore : group.NextAt;
        return new PlannedRetry(group.Describe(at), at);
    }

    /// <inheritdoc cref="RetryLoop.NoteEndpointsChanged"/>
    public void NoteEndpointsChanged() => _loop.NoteEndpointsChanged();

    /// <inheritdoc cref="RetryLoop.NoteLettersChanged"/>
    public void NoteLettersChanged() => _loop.NoteLettersChanged();

    /// <summary>Resends letters for an operator. Lines that Loki turns out to have are left out.</summary>
    /// <param name="cancel">Ends the lookups.</param>
    /// <param name="stop">Ends the resend itself.</param>
    /// <returns>The number of letters that were resent, or whose lines Loki has.</returns>
    /// <exception cref="IOException">The disk failed or has no room.</exception>
    public async ValueTask<int> ResendAsync(IReadOnlyList<long> ids, CancellationToken cancel, CancellationToken stop)
    {
        try
        {
            List<long> resent = [.. ids.Distinct()];
            var emptied = await LookUpAsync(resent, cancel);
            return emptied + await _resender.ResendAsync(new Resend(resent), stop);
        }
        finally
        {
            _loop.NoteLettersChanged();
        }
    }

    /// <returns>The number of letters that were deleted.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public async ValueTask<int> DiscardAsync(IReadOnlyList<long> ids, CancellationToken cancel)
    {
        var count = await _spool.DiscardDeadLettersAsync(ids, cancel);
        _loop.NoteLettersChanged();
        return count;
    }

    /// <summary>Lists the letters of some lanes that would be sent without an operator, including copies.</summary>
    public async ValueTask<List<LetterHeader>> ListPendingAsync(Func<LaneKey, bool> which, CancellationToken cancel)
    {
        await _context.Committer.RunBetweenCommitsAsync(() => default, cancel, afterAcknowledgements: true);
        var pending = new List<LetterHeader>();
        if (!IsRetrying) return pending;
        await foreach (var header in LetterIndex.ListAsync(_spool, afterId: 0, cancel))
        {
            var hasStep = LetterRules.Decide(header).Step != LetterStep.AwaitOperator;
            if (hasStep && which(header.Letter.Lane.Whole)) pending.Add(header);
        }

        return pending;
    }

    /// <summary>Deletes the letters that would be sent to lanes whose backlog an operator discards.</summary>
    /// <returns>The number of undelivered entries.</returns>
    public async ValueTask<long> DiscardPendingAsync(Func<LaneKey, bool> which, CancellationToken cancel)
    {
        var pending = await ListPendingAsync(which, cancel);
        await DiscardAsync(pending.ConvertAll(header => header.Id), cancel);
        pending.RemoveAll(header => header.Letter.State == LetterState.Copy);
        foreach (var letter in pending.Select(header => header.Letter))
            _lanes.NoteResent(new RefusedLetter(letter.Lane, letter.Facts.Entries, letter.At));
        return pending.Sum(header => (long)header.Letter.Facts.Entries);
    }

    /// <summary>Returns letters to the backlog of lanes that an operator moves. Call it within the reroute, while the
    /// lanes are stopped. Lines that the old endpoint may have stay with it.</summary>
    public async ValueTask MoveToBacklogAsync(Func<LaneKey, bool> which, CancellationToken cancel)
    {
        var pending = await ListPendingAsync(which, cancel);
        pending.RemoveAll(header => LetterRules.Decide(header).Step == LetterStep.LookUp);
        if (pending.Count == 0) return;
        try
        {
            var resend = new Resend(pending.ConvertAll(header => header.Id)) { IncludesCopies = true, IsMoved = true };
            await _resender.StoreAsync(resend, cancel);
        }
        finally
        {
            _loop.NoteLettersChanged();
        }
    }

    /// <returns>The number of letters that became empty.</returns>
    private async ValueTask<int> LookUpAsync(List<long> ids, CancellationToken cancel)
    {
        var lookups = new LetterLookups(_spool, _lanes, _context) { SplitsLetters = false };
        var emptied = 0;
        using var late = new CancellationTokenSource(LookupTimeMax, _context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        try
        {
            foreach (var id in ids)
            {
                var stored = await _spool.FindDeadLetterAsync(id, either.Token);
                if (stored is null || !LetterRules.MayBeStored(stored.Letter)) continue;
                var targets = _resender.FindTargets(stored.Letter.Lane);
                if (targets.Length == 0) continue;
                var outcome = await lookups.LookUpAsync(stored, targets[0], either.Token);
                if (outcome == LetterLookup.Emptied) emptied++;
            }
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // The remaining letters are resent whole. The command has already warned of duplicates.
        }

        return emptied;
    }
}
