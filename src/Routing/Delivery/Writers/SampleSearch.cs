using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Writers;

/// <summary>The search after a refusal of a remote-write endpoint, which cannot be asked what it has.</summary>
/// <remarks>An endpoint takes the samples of a series in order, and only the newest one twice. So the oldest sample is
/// safe to send and tells whether there are newer ones. The newest is safe only when the older ones have had their
/// chance: after it they are out of order. A failure can concern some series only, and a rejection of others hides it.
/// So after a failure, each series with several samples is checked in a request of its own.</remarks>
/// <param name="isRetaken">An earlier writer may have sent these samples, and later ones too.</param>
internal sealed class SampleSearch(PushEntries entries, PushSender sender, RefusalMemory memory, bool isRetaken)
    : EntrySearch(entries, sender, memory)
{
    /// <summary>Series of a push that are checked one by one. The samples of further ones are unconfirmed.</summary>
    private const int CheckedSeriesMax = 10_000;

    /// <summary>Ends after the wait that follows the first failure.</summary>
    private static readonly Patience Once = Patience.Endless with { AgesAt = DateTimeOffset.MinValue };

    private readonly HashSet<int> _checked = []; // samples that had a request with only their series
    private readonly HashSet<string> _repeated = new(StringComparer.Ordinal); // series that still need a proof
    private int _checkedSeries;
    private int? _overdraftMax; // of the resend budget; null while the search is not charged to it

    public override async ValueTask RunAsync(Settlement settled, CancellationToken cancel)
    {
        await base.RunAsync(settled, cancel);
        await ProveRepeatedAsync(cancel);
    }

    /// <summary>Sends the series that were rejected recently in a request of their own. The other request is then
    /// accepted, so a persistent rejection needs no resend.</summary>
    /// <returns>False, with nothing sent, when the push has no such series.</returns>
    public async ValueTask<bool> TrySendApartAsync(CancellationToken cancel)
    {
        var (suspects, others) = Entries.Separate(Entries.All, entry => Memory.WasRefused(entry.Stream));
        if (suspects.Length == 0) return false;
        // Suspects are sent first: after a kill, a push counts as sent if the endpoint has its ordinary series.
        var answer = await Sender.SettleAsync(
            Entries.Slice(suspects, withMetadata: others.Length == 0), Patience.Endless, cancel);
        if (others.Length > 0)
        {
            var push = Entries.Slice(others, withMetadata: true);
            await ResolveAsync(others, await Sender.SettleAsync(push, Patience.Endless, cancel), cancel);
        }

        // They are searched last, so that they cannot use up the steps that the ordinary series need.
        await ResolveAsync(suspects, answer, cancel);
        await ProveRepeatedAsync(cancel);
        NoteOutcomes(suspects);
        return true;
    }

    protected override bool TryStep() =>
        (_overdraftMax is not { } overdraft || Memory.Resends.Samples > -overdraft) && base.TryStep();

    protected override ValueTask<Settlement> ProbeAsync(int[] part, CancellationToken cancel)
    {
        Charge(part);
        return base.ProbeAsync(part, cancel);
    }

    /// <remarks>If this request fails, the push may have failed too, behind its rejection. A retry could then store a
    /// newest sample ahead of the older ones.</remarks>
    protected override async ValueTask<Settlement> ProbeNewestAsync(int[][] streams, CancellationToken cancel)
    {
        var part = Join(streams);
        if (ListUnchecked(part).Length == 0) return await base.ProbeNewestAsync(streams, cancel);
        var newest = SelectNewest(streams);
        Charge(newest);
        var answer = await PushAsync(newest, isInDoubt: false, Once, cancel);
        if (!answer.HasAged) return answer;
        if (answer.Verdict == Verdict.Failed) await ResendEachAsync(part, answer, cancel);
        var open = Entries.ByStream(Entries.NotRefused(part));
        return open.Length > 0 ? await base.ProbeNewestAsync(open, cancel)
            : answer with { Decision = new Decision(Verdict.Accepted) };
    }

    protected override (int[] Named, int[] Others) SeparateNamed(int[] part, in Settlement answer)
    {
        var named = SampleRefusal.FindSeries(answer.Detail);
        return Entries.Separate(part, entry => named.Contains(entry.Stream));
    }

    protected override async ValueTask SearchAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        if (SampleRefusal.IsRestKept(settled) && (part.Length > 1 || settled.IsInDoubt))
        {
            // Bisecting costs twice the part. A repeat after a lost answer is no persistent rejection, so it is free.
            _overdraftMax = settled.IsInDoubt && SampleRefusal.IsOutOfOrder(settled) ? null : 2 * part.Length;
            await ConfirmAsync(part, settled, cancel);
            _overdraftMax = null;
            return;
        }

        // Nothing of this attempt is stored, so its parts can be sent.
        if (isRetaken && part.GroupBy(place => Entries[place].Fragment).ToArray() is [_, _, ..] fragments)
        {
            // The earlier writer may have joined them in another way: the endpoint has each whole or not at all.
            await SendAsync(
                [.. Halve(fragments).Select(half => Join(half.Select(one => one.ToArray())))], true, cancel);
            return;
        }

        var mayBeRepeated = settled.IsInDoubt && SampleRefusal.IsOutOfOrder(settled);
        if (mayBeRepeated && Entries.ByStream(part).Length > 1 && Older(part).Length > 0)
        {
            if (await TryCheckEachAsync(part, settled, cancel)) return;
        }
        else if (mayBeRepeated)
        {
            var (isRepeated, open) = await CheckRepeatedAsync(part, settled, cancel);
            if (isRepeated)
            {
                NoteRepeated(part);
                return;
            }

            if (open.Length < part.Length && Entries.ByStream(open).Length <= 1)
            {
                await SendAsync([open], isInDoubt: true, cancel); // the refused sample may be gone from it
                return;
            }

            part = open;
        }

        var parts = SampleRefusal.IsTooOld(settled) ? TrySplitByTime(part) : TrySplit(part, byStreamOnly: false);
        if (parts is not null) await SendAsync(parts, settled.IsInDoubt, cancel);
        else
        {
            Refuse(part, Judge(settled, settled.IsInDoubt));
            if (SampleRefusal.IsTooOld(settled)) NoteOutcomes(part);
        }
    }

    private void Charge(int[] probe)
    {
        if (_overdraftMax is not null && probe.Length > 1) Memory.Resends.Spend(probe.Length);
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

    /// <summary>Runs last, when all samples of these series have had their chance.</summary>
    private ValueTask ProveRepeatedAsync(CancellationToken cancel) => ProveAsync(
        Entries.Separate(Entries.NotRefused(Entries.All), one => _repeated.Contains(one.Stream)).Matching,
        isInDoubt: true, cancel);

    /// <summary>The series with several samples that have not had a request of their own.</summary>
    private int[][] ListUnchecked(int[] part) =>
        Array.FindAll(Entries.ByStream(part), series => series.Length > 1 && !_checked.Contains(series[0]));

    /// <returns>False if too many were checked: the series is then unconfirmed.</returns>
    private bool TryBeginCheck(int[] series, in Settlement settled)
    {
        _checked.UnionWith(series);
        if (++_checkedSeries <= CheckedSeriesMax) return true;
        Entries.Refuse(series, settled.AsUnconfirmed());
        return false;
    }

    /// <summary>At an endpoint that keeps valid samples, lets the samples of each series have their chance.</summary>
    private async ValueTask ResendEachAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        foreach (var series in ListUnchecked(part))
        {
            if (!TryBeginCheck(series, settled)) continue;
            var answer = await PushAsync(series, isInDoubt: false, Patience.Endless, cancel);
            if (answer.Verdict is not (Verdict.Accepted or Verdict.Tainted))
                Entries.Refuse(series, answer.AsUnconfirmed());
        }
    }

    /// <summary>At an endpoint that rolls back, finds the series that an earlier attempt has stored, and sends the
    /// others.</summary>
    /// <returns>False, with nothing sent, if all were checked before.</returns>
    private async ValueTask<bool> TryCheckEachAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        var followed = ListUnchecked(part);
        if (followed.Length == 0) return false;
        var missing = new List<int[]>();
        foreach (var series in followed)
        {
            if (!TryBeginCheck(series, settled)) continue;
            var (isRepeated, open) = await CheckRepeatedAsync(series, settled, cancel);
            if (isRepeated) NoteRepeated(series);
            else missing.Add(open);
        }

        await SendAsync([Join(missing), [.. part.Except(Join(followed))]], isInDoubt: true, cancel);
        return true;
    }

    /// <summary>Whether samples are out of order because an earlier attempt has stored them.</summary>
    /// <param name="part">One series, or series with one sample each, which the final proof sends whole.</param>
    /// <returns>Also the samples that are not settled yet.</returns>
    private async ValueTask<(bool IsRepeated, int[] Open)> CheckRepeatedAsync(
        int[] part, Settlement settled, CancellationToken cancel)
    {
        foreach (var series in Spread(Entries.ByStream(part)))
        {
            foreach (var at in new[] { 0, Math.Max(series.Length - 2, 0) }.Distinct())
            {
                var answer = await ProbeAsync([series[at]], cancel);
                if (SampleRefusal.IsOutOfOrder(answer)) continue;
                if (answer.Verdict != Verdict.Accepted) return (false, part);
                Entries.Refuse(series[..at], settled.AsUnconfirmed());
                return (false, [.. part.Except(series[..(at + 1)])]);
            }
        }

        return (true, part);
    }

    private void NoteRepeated(int[] part)
    {
        _repeated.UnionWith(part.Select(place => Entries[place].Stream));
        _checked.UnionWith(part);
    }

    /// <summary>Settles a part of which the endpoint says that it has kept all valid samples.</summary>
    private async ValueTask ConfirmAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        var (named, others) = SeparateNamed(part, settled);
        var mayResend = _overdraftMax is null || Memory.Resends.Samples > 0;
        if (named.Length > 0 && Older(others) is [var first, ..]
            && (await ProbeAsync([first], cancel)).Verdict == Verdict.Accepted)
        {
            // It did not have them after all, or it takes any order. Both ways they can be sent again.
            int[] rest = [.. others.Except([first])];
            if (mayResend && TryStep())
            {
                Memory.Resends.Spend(rest.Length);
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

        if (settled.IsInDoubt) await ResendEachAsync(Entries.NotRefused(others), settled, cancel);

        var open = Entries.NotRefused(others);
        if (!mayResend) Entries.Refuse(open, AsUnproven(settled, settled.IsInDoubt));
        else
        {
            // If nothing was taken out, the same series together would only get the same answer.
            var halves = open.Length == part.Length ? TrySplit(open, byStreamOnly: true) : null;
            foreach (var series in halves ?? [open]) await ProveAsync(series, settled.IsInDoubt, cancel);
        }

        await ProveAsync(Entries.NotRefused(named), settled.IsInDoubt, cancel);
        NoteOutcomes(named);
        await RefuseTooOldAsync(Older(Entries.NotRefused(part)), settled.IsInDoubt, areSeriesValid: true, cancel);

        var isOutOfOrder = SampleRefusal.IsOutOfOrder(settled);
        var suspects = named.Length > 0 ? named : part;
        var left = Entries.NotRefused(suspects);
        var isExplained = (isOutOfOrder && settled.IsInDoubt) || (left.Length < suspects.Length
            && (named.Length == 0 || left.Length == 0 || SampleRefusal.IsTooOld(settled)));
        // Else a sample before a newest one was refused. What is out of order in one series may be so in all.
        if (!isExplained) Entries.Refuse(Older(isOutOfOrder ? part : suspects), settled.AsUnconfirmed());
    }

    /// <summary>Finds the time before which the endpoint takes nothing. It is the same for all series.</summary>
    /// <param name="areSeriesValid">The endpoint accepts these series, so any rejection is about the sample.</param>
    private async ValueTask RefuseTooOldAsync(
        int[] older, bool isInDoubt, bool areSeriesValid, CancellationToken cancel)
    {
        int[] byTime = [.. older.DistinctBy(TimeOf).OrderBy(TimeOf)];
        Settlement refusal = default;
        var (low, high) = (0, byTime.Length); // before low they are too old, from high on they are not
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

    private ValueTask ProveAsync(int[] part, bool isInDoubt, CancellationToken cancel) => ProveAsync(
        part,
        refuse: (series, answer) => Refuse(IsOvertaken(answer) ? [] : series, Judge(answer, isInDoubt)),
        giveUp: (series, answer) => Entries.Refuse(IsOvertaken(answer) ? [] : series, AsUnproven(answer, isInDoubt)),
        cancel);

    /// <summary>The reason for samples among which the search could not find the rejected ones.</summary>
    private static Settlement AsUnproven(in Settlement answer, bool isInDoubt) =>
        answer.Because(isInDoubt ? DropReason.Unconfirmed : DropReason.PartlyStored);

    /// <summary>A lane sends in order: where its earlier writer came to later samples, it had stored these.</summary>
    private bool IsOvertaken(in Settlement answer) => isRetaken && SampleRefusal.IsOutOfOrder(answer);

    /// <summary>The older half first, so that each series stays in order.</summary>
    private int[][]? TrySplitByTime(int[] part)
    {
        long[] times = [.. part.Select(TimeOf).Distinct().Order()];
        if (times.Length < 2 || !Memory.TryStep()) return null;
        var (older, newer) = Entries.Separate(part, entry => entry.Timestamp < times[times.Length / 2]);
        return [older, newer];
    }

    /// <summary>The samples that a newer one of their series follows.</summary>
    private int[] Older(int[] part) => Join(Entries.ByStream(part).Select(series => series[..^1]));

    private long TimeOf(int place) => Entries[place].Timestamp;

    /// <summary>A sample that an earlier attempt has stored may be too old or out of order by now. So may one that it
    /// has not.</summary>
    private static Settlement Judge(in Settlement answer, bool isInDoubt) =>
        isInDoubt && (SampleRefusal.IsTooOld(answer) || SampleRefusal.IsOutOfOrder(answer))
            ? answer.AsUnconfirmed() : answer;
}
