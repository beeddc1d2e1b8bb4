using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Mimir;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Searching;

namespace Weir.Routing.Delivery.Pushing.Backends.Prometheus;

// Not split: its steps share the state of one search. The independent searches are separate types already.
/// <summary>Finds out which samples of a push a remote write endpoint has stored, after it has rejected the push. Such
/// an endpoint cannot be queried.</summary>
/// <remarks>An endpoint accepts the samples of a series only in order, and accepts a repeat only of the newest one. The
/// oldest sample is therefore safe to send, and shows whether the endpoint has newer ones. The newest is safe only
/// after the older ones were attempted, because it puts them out of order.</remarks>
internal sealed class SampleSearch : RejectionSearch
{
    /// <summary>How often a search may divide samples with <see cref="SampleSplits.GroupByOrder"/>. Without a limit, a
    /// rejected series with descending timestamps would be split once for each sample.</summary>
    private const int OrderSplitsMax = 16;

    private readonly bool _isRetaken;
    private readonly SampleMemory _memory;
    private readonly RepeatPremise _premise;
    private readonly SampleRequests _requests;
    private readonly SampleSplits _splits;
    private readonly RepeatCheck _repeats;
    private readonly AgeLimitSearch _ageLimit;
    private readonly RollbackSearch _rollback;
    private readonly GracePeriodSearch _grace;
    private int _orderSplits;
    // An earlier attempt is assumed not to be stored, but only a few of its series were tested.
    private bool _wasInDoubt;
    private bool _isAgeRuledOut; // the endpoint calls samples too old, but accepts the oldest
    // How far the search may overdraw the resend budget. Null while the search is not charged to it.
    private int? _overdraftMax;

    /// <param name="isRetaken">True if an earlier writer may have sent these samples, and later ones too.</param>
    public SampleSearch(PushEntries entries, IPushPort port, SampleMemory memory, RepeatPremise premise, bool isRetaken)
        : base(entries, port, memory)
    {
        _isRetaken = isRetaken && !premise.IsOvertaken;
        _premise = premise;
        _memory = memory;
        _requests = new SampleRequests(entries, port, memory.Time);
        _splits = new SampleSplits(entries, memory);
        _repeats = new RepeatCheck(entries, _requests, _isRetaken);
        _ageLimit = new AgeLimitSearch(entries, _requests, _splits, memory);
        _grace = new GracePeriodSearch(entries, _requests);
        _rollback = new RollbackSearch(this, entries, _requests, _splits, memory);
    }

    public override async ValueTask RunAsync(Settlement settled, CancellationToken cancel)
    {
        await base.RunAsync(settled, cancel);
        await ProveRepeatedAsync(cancel);
        NoteStored(Entries.All);
        _premise.EndSearch(Entries);
    }

    /// <summary>Sends the series that were rejected recently, and samples that are out of order, in requests of their
    /// own. The endpoint then accepts the request with the remaining samples, so a series that is always rejected does
    /// not cause them to be resent.</summary>
    /// <returns>False, with nothing sent, when no rejection is expected.</returns>
    public async ValueTask<bool> TrySendApartAsync(CancellationToken cancel)
    {
        _memory.ForgetExpired();
        var isTracking = _memory.IsTracking;
        var (suspects, others) = Entries.Separate(Entries.All, entry => Memory.WasRefused(entry.Stream));
        if (suspects.Length == 0 && (!isTracking || others.Length == 0)) return false;
        // Send the recently rejected series first. After a kill, the whole push counts as sent if the endpoint has the
        // other series, so those must not be sent before these.
        var answer = suspects.Length == 0 ? default : await Port.SettleAsync(
            Entries.Slice(suspects, withMetadata: others.Length == 0), RetryPolicy.Endless, cancel);
        if (others.Length > 0)
            await SendInOrderAsync(isTracking ? _splits.GroupByOrder(others) : [others], isInDoubt: false, cancel);

        // Resolve the recently rejected series last, so that they cannot use up the search budget of the others.
        _rollback.IsRejectionExpected = true;
        await ResolveAsync(suspects, answer, cancel);
        await ProveRepeatedAsync(cancel);
        NoteOutcomes(suspects);
        NoteStored(suspects);
        _premise.EndSearch(Entries);
        return true;
    }

    /// <summary>Whether the endpoint has rejected a whole request because of some sample, and the cause is neither the
    /// age of the samples nor an earlier attempt that stored them.</summary>
    public bool IsUnexplained(int[] part, in Settlement answer) => answer.Verdict == Verdict.Tainted
        && !SampleRefusal.IsRestKept(answer) && !IsAgeLimit(part, answer) && !MayBeRepeated(part, answer);

    /// <summary>Makes dead letters of samples that were rolled back.</summary>
    public void Reject(int[] part, in Settlement answer) =>
        Entries.Refuse(part, Judge(answer, answer.IsInDoubt || _wasInDoubt));

    protected override bool TryStep() =>
        (_overdraftMax is not { } overdraft || _memory.Resends.Samples > -overdraft) && base.TryStep();

    protected override ValueTask<Settlement> ProbeAsync(int[] part, CancellationToken cancel)
    {
        Charge(part);
        return base.ProbeAsync(part, cancel);
    }

    /// <remarks>If this probe fails, the original push may also have failed for some series, with its rejection hiding
    /// that failure. Retrying the probe could then store the newest sample of such a series and put the older ones out
    /// of order. So the series are resent first.</remarks>
    protected override async ValueTask<Settlement> ProbeNewestAsync(int[][] streams, CancellationToken cancel)
    {
        var part = Join(streams);
        while (_repeats.HasUnchecked(part))
        {
            var newest = SelectNewest(Entries.ByStream(part));
            Charge(newest);
            var answer = await PushAsync(newest, isInDoubt: false, RetryPolicy.Once, cancel);
            if (!AnswerTable.IsRetried(answer.Verdict)) return answer;
            if (answer.Verdict != Verdict.Failed) break;
            await _repeats.ResendAsync(part, answer, checksEach: _memory.MayHaveFailedSomeSeries, cancel);
            part = Entries.NotRefused(part);
            if (part.Length == 0) return answer with { Decision = new Decision(Verdict.Accepted) };
        }

        return await base.ProbeNewestAsync(Entries.ByStream(part), cancel);
    }

    protected override (int[] Named, int[] Others) SeparateNamed(int[] part, in Settlement answer)
    {
        var named = SampleRefusal.FindSeries(answer.Detail);
        var breaksLimit = MimirErrors.FindLabelLimit(answer.Detail);
        return Entries.Separate(
            part, entry => named.Contains(entry.Stream) || breaksLimit?.Invoke(entry.Stream) == true);
    }

    protected override async ValueTask SearchAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        var outside = await _grace.RunAsync(part, settled, cancel);
        if (outside is not null)
        {
            Entries.Refuse(outside.Invalid, Judge(outside.Answer, settled.IsInDoubt));
            await SendAsync([outside.Dropped], settled.IsInDoubt, cancel);
            // The response names only the first error, so the other samples need their own request.
            await SendAsync([outside.Others], isInDoubt: true, cancel);
            return;
        }

        if (SampleRefusal.IsRestKept(settled) && (part.Length > 1 || settled.IsInDoubt))
        {
            // Let the search overdraw the resend budget by twice the number of samples, which is what bisecting them
            // costs. The search is not charged to the budget if the samples may be out of order only because an earlier
            // attempt stored them.
            _overdraftMax = settled.IsInDoubt && SampleRefusal.IsOutOfOrder(settled) ? null : 2 * part.Length;
            await ConfirmAsync(part, settled, cancel);
            _overdraftMax = null;
            return;
        }

        // The endpoint has rolled this attempt back, so the samples can be sent again in smaller requests.
        if (_isRetaken && settled.IsInDoubt
            && part.GroupBy(place => Entries[place].Fragment).ToArray() is [_, _, ..] fragments)
        {
            // Resend by whole fragments: the endpoint has each whole or not at all, but the earlier writer may have
            // joined them differently.
            await SendAsync(
                [.. Halve(fragments).Select(half => Join(half.Select(one => one.ToArray())))], true, cancel);
            return;
        }

        if (SampleRefusal.IsRestKept(settled)) Refuse(part, settled); // a single sample needs no search
        else if (IsAgeLimit(part, settled)) await SkipTooOldAsync(part, settled, cancel);
        else if (await TrySettleByOrderAsync(part, settled, cancel)) return;
        else if (MayBeRepeated(part, settled)) await CheckRepeatedAsync(part, settled, cancel);
        else await IsolateAsync(part, settled, cancel);
    }

    private bool IsAgeLimit(int[] part, in Settlement answer) => !_isAgeRuledOut && _ageLimit.IsLimit(part, answer);

    /// <summary>Whether "out of order" may mean that an earlier attempt was stored. The endpoint accepts a repeat of a
    /// series' newest sample, so only older samples can cause that.</summary>
    private bool MayBeRepeated(int[] part, in Settlement answer) => answer.IsInDoubt && !_premise.IsOvertaken
        && SampleRefusal.IsOutOfOrder(answer) && (_isRetaken || Array.Exists(part, _repeats.IsFollowed));

    private async ValueTask SkipTooOldAsync(int[] part, Settlement answer, CancellationToken cancel)
    {
        var open = part;
        var margin = TimeSpan.Zero;
        while (open.Length > 0 && !SampleRefusal.IsRestKept(answer) && IsAgeLimit(open, answer))
        {
            var (tooOld, skipped, rest) = await _ageLimit.RunAsync(open, answer, margin, cancel);
            // Widen the margin for the next round, because the age limit moves with the clock during the search.
            margin = 2 * (margin + _requests.RequestTime);
            Reject(tooOld, answer);
            // Send the samples that are older than a stored probe of their series. They are not sent as in doubt,
            // because the probe explains it if they are rejected as out of order.
            await SendAsync([skipped], isInDoubt: false, cancel);
            _isAgeRuledOut = tooOld.Length == 0;
            open = rest;
            if (open.Length > 0) answer = await _requests.SendAsync(open, answer.IsInDoubt, cancel);
        }

        // Age explains why these series were rejected in earlier pushes, so a further rejection is unexpected.
        if (open.Length > 0) _rollback.IsRejectionExpected = false;
        await ResolveAsync(open, answer, cancel);
        NoteOutcomes(part);
    }

    /// <summary>Rejects the samples if the endpoint is known to have newer ones in all their series. Otherwise sends
    /// the samples that are out of order separately from the others.</summary>
    /// <returns>False, with nothing sent, if the order of the samples does not explain the rejection.</returns>
    private async ValueTask<bool> TrySettleByOrderAsync(int[] part, Settlement answer, CancellationToken cancel)
    {
        if (_isRetaken && answer.IsInDoubt) return false; // they may be out of order because they are already stored
        var isOvertaken = SampleRefusal.IsOutOfOrder(answer) && _splits.AreOvertaken(part);
        var groups = _splits.GroupByOrder(part);
        if (!isOvertaken && (groups.Length == 1 || ++_orderSplits > OrderSplitsMax)) return false;
        _memory.NoteRejection();
        if (isOvertaken) Reject(part, answer);
        else await SendInOrderAsync(groups, answer.IsInDoubt, cancel);
        return true;
    }

    private async ValueTask SendInOrderAsync(int[][] groups, bool isInDoubt, CancellationToken cancel)
    {
        var largest = groups.MaxBy(group => group.Length);
        foreach (var group in groups)
        {
            var push = Entries.Slice(group, withMetadata: group == largest) with { IsInDoubt = isInDoubt };
            await ResolveAsync(group, await Port.SettleAsync(push, RetryPolicy.Usual, cancel), cancel);
            NoteStored(group);
        }
    }

    private async ValueTask CheckRepeatedAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        var series = Entries.ByStream(part).Length;
        var isWholeFragment = _isRetaken && part.Length == Entries[part[0]].Fragment.Facts.Entries;
        if (series == 1 || (series == part.Length && isWholeFragment) || !Array.Exists(part, _repeats.IsFollowed))
        {
            var open = await _repeats.CheckAsync(part, settled, cancel);
            if (open.Length < part.Length && Entries.ByStream(open).Length <= 1)
                await SendAsync([open], isInDoubt: true, cancel); // the rest may no longer contain the rejected sample
            else await IsolateAsync(open, settled, cancel);
        }
        else if (_repeats.HasUnchecked(part))
        {
            var rest = await _repeats.CheckSeriesAsync(part, settled, _memory.MayHaveFailedSomeSeries, cancel);
            _wasInDoubt |= !rest.MayBeStored;
            await SendAsync(rest.Parts, rest.MayBeStored, cancel);
        }
        else await IsolateAsync(part, settled, cancel);
    }

    private async ValueTask IsolateAsync(int[] part, Settlement answer, CancellationToken cancel)
    {
        _memory.NoteRejection();
        await _rollback.RunAsync(part, answer, cancel);
        NoteOutcomes(Entries.Separate(part, sample => Memory.WasRefused(sample.Stream)).Matching);
    }

    private void NoteStored(int[] part)
    {
        if (!_memory.IsTracking) return;
        foreach (var place in Entries.NotRefused(part)) _memory.NoteStored(Entries[place].Stream, TimeOf(place));
    }

    private void Charge(int[] probe)
    {
        if (_overdraftMax is not null && probe.Length > 1) _memory.Resends.Spend(probe.Length);
    }

    /// <summary>Remembers the series whose newest sample is refused, and forgets the others.</summary>
    private void NoteOutcomes(int[] part)
    {
        foreach (var series in Entries.ByStream(part))
        {
            if (Entries.NotRefused([series[^1]]) is []) Memory.NoteRefused(Entries[series[0]].Stream);
            else Memory.ForgetRefused(Entries[series[0]].Stream);
        }
    }

    /// <summary>Confirms the series that seem to be stored by resending their newest sample. It runs last, after all
    /// their older samples were attempted.</summary>
    private ValueTask ProveRepeatedAsync(CancellationToken cancel) => ProveAsync(
        Entries.Separate(Entries.NotRefused(Entries.All), one => _repeats.IsRepeated(one.Stream)).Matching,
        isInDoubt: true, cancel);

    /// <summary>Settles a part after a response that shows that the endpoint has kept all valid samples.</summary>
    private async ValueTask ConfirmAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        var (named, others) = SeparateNamed(part, settled);
        var mayResend = _overdraftMax is null || _memory.Resends.Samples > 0;
        if (named.Length > 0 && Older(others) is [var first, ..]
            && (await ProbeAsync([first], cancel)).Verdict == Verdict.Accepted)
        {
            // Either the endpoint did not have these samples, or it accepts any order. In both cases they can be sent
            // again.
            int[] rest = [.. others.Except([first])];
            if (mayResend && TryStep())
            {
                _memory.Resends.Spend(rest.Length);
                await SendAsync([rest], settled.IsInDoubt, cancel);
            }
            else Entries.Refuse(rest, settled.AsUnconfirmed());
            await SendAsync([named], settled.IsInDoubt, cancel);
            return;
        }

        if (SampleRefusal.IsTooOld(settled))
        {
            await RefuseTooOldAsync(part, settled.IsInDoubt, areSeriesValid: false, cancel);
            NoteOutcomes(part);
        }

        if (settled.IsInDoubt)
            await _repeats.ResendAsync(Entries.NotRefused(others), settled, checksEach: false, cancel);

        var open = Entries.NotRefused(others);
        if (!mayResend) Entries.Refuse(open, AsUnproven(settled, settled.IsInDoubt));
        else
        {
            // Split the series if none was removed, because the same request would only get the same response.
            var halves = open.Length == part.Length ? TrySplit(open, byStreamOnly: true) : null;
            foreach (var series in halves ?? [open]) await ProveAsync(series, settled.IsInDoubt, cancel);
        }

        await ProveAsync(Entries.NotRefused(named), settled.IsInDoubt, cancel);
        NoteOutcomes(named);
        await RefuseTooOldAsync(Older(Entries.NotRefused(part)), settled.IsInDoubt, areSeriesValid: true, cancel);

        var isOutOfOrder = SampleRefusal.IsOutOfOrder(settled);
        if (_premise.IsOvertaken && (isOutOfOrder || SampleRefusal.IsTooOld(settled)))
        {
            // Newer samples were sent first, so an accepted newest sample proves nothing about the older ones.
            Entries.Refuse(Older(part), settled.AsUnconfirmed());
            return;
        }

        var suspects = named.Length > 0 ? named : part;
        var left = Entries.NotRefused(suspects);
        var isExplained = (isOutOfOrder && settled.IsInDoubt) || (left.Length < suspects.Length
            && (named.Length == 0 || left.Length == 0 || SampleRefusal.IsTooOld(settled)));
        // If the search has not found the rejected sample, it must be one that is not the newest of its series, so mark
        // those as unconfirmed. After "out of order", do that for all series, and not only for those that the response
        // names.
        if (!isExplained) Entries.Refuse(Older(isOutOfOrder ? part : suspects), settled.AsUnconfirmed());
    }

    /// <summary>Finds the time before which the endpoint accepts nothing, and rejects the older samples. That time is
    /// the same for all series.</summary>
    /// <param name="areSeriesValid">The endpoint accepts these series, so any rejection is about the sample.</param>
    private async ValueTask RefuseTooOldAsync(
        int[] older, bool isInDoubt, bool areSeriesValid, CancellationToken cancel)
    {
        int[] byTime = [.. older.DistinctBy(TimeOf).OrderBy(TimeOf)];
        Settlement refusal = default;
        var (low, high) = (0, byTime.Length); // Samples before low are too old, and samples from high on are not.
        for (var at = 0; low < high; at = (low + high) / 2)
        {
            var answer = await ProbeAsync([byTime[at]], cancel);
            if (answer.Verdict == Verdict.Accepted || SampleRefusal.IsOutOfOrder(answer)
                || !(areSeriesValid || SampleRefusal.IsTooOld(answer))) high = at;
            else (low, refusal) = (at + 1, answer);
        }

        if (low == 0) return;
        var until = TimeOf(byTime[low - 1]);
        Entries.Refuse(Array.FindAll(older, place => TimeOf(place) <= until),
            SampleRefusal.IsTooOld(refusal) ? Judge(refusal, isInDoubt) : refusal.AsUnconfirmed());
    }

    private async ValueTask ProveAsync(int[] part, bool isInDoubt, CancellationToken cancel)
    {
        // A lane sends in order. If a previous writer may have sent newer samples of a series, an out-of-order
        // rejection suggests that the endpoint already has the samples in this part.
        var sides = Entries.ByStream(part).ToLookup(series => _isRetaken && _premise.IsFollowed(Entries[series[^1]]));
        await ProveAsync(Join(sides[false]), Reject, GiveUp, cancel);
        await ProveAsync(Join(sides[true]), PresumeOr(Reject), PresumeOr(GiveUp), cancel);

        void Reject(int[] series, Settlement answer) => Refuse(series, Judge(answer, isInDoubt));

        void GiveUp(int[] series, Settlement answer) => Entries.Refuse(series, AsUnproven(answer, isInDoubt));
    }

    private Action<int[], Settlement> PresumeOr(Action<int[], Settlement> refuse) => (series, answer) =>
    {
        if (SampleRefusal.IsOutOfOrder(answer)) _premise.Presume(Entries, series, answer);
        else refuse(series, answer);
    };

    /// <summary>Sets the dead letter reason for a group of samples in which the search could not tell the rejected
    /// samples from the stored ones.</summary>
    private static Settlement AsUnproven(in Settlement answer, bool isInDoubt) =>
        answer.Because(isInDoubt ? DropReason.Unconfirmed : DropReason.PartlyStored);

    /// <summary>Returns all samples except the newest of each series.</summary>
    private int[] Older(int[] part) => Join(Entries.ByStream(part).Select(series => series[..^1]));

    private long TimeOf(int place) => Entries[place].Timestamp;

    /// <summary>Marks an age or order rejection as unconfirmed if the push is in doubt. The endpoint rejects a sample
    /// in this way whether or not an earlier attempt has stored it.</summary>
    private static Settlement Judge(in Settlement answer, bool isInDoubt) =>
        isInDoubt && (SampleRefusal.IsTooOld(answer) || SampleRefusal.IsOutOfOrder(answer))
            ? answer.AsUnconfirmed() : answer;
}
