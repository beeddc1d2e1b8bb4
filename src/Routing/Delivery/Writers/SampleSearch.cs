namespace Weir.Routing.Delivery.Writers;

/// <summary>The search after a refusal of a remote-write endpoint, which cannot be asked what it has.</summary>
/// <remarks>An endpoint takes the samples of a series in order, and only the newest one twice. So the oldest sample is
/// safe to send and tells whether there are newer ones. The newest is safe only when the older ones have had their
/// chance: after it they are out of order.</remarks>
/// <param name="isRetaken">An earlier writer may have sent these samples, and later ones too.</param>
internal sealed class SampleSearch(PushEntries entries, PushSender sender, RefusalMemory memory, bool isRetaken)
    : EntrySearch(entries, sender, memory)
{
    private readonly HashSet<string> _repeated = new(StringComparer.Ordinal); // series that still need a proof

    protected override bool TakesAnyOrder => false;

    public override async ValueTask RunAsync(Settlement settled, CancellationToken cancel)
    {
        await base.RunAsync(settled, cancel);
        // Only now all samples of these series have had their chance.
        var (repeated, _) = Entries.Separate(Entries.NotRefused(Entries.All), one => _repeated.Contains(one.Stream));
        await ProveAsync(repeated, isInDoubt: true, cancel);
    }

    protected override (int[] Named, int[] Others) SeparateNamed(int[] part, in Settlement answer)
    {
        var named = SampleRefusal.FindSeries(answer.Detail);
        return Entries.Separate(part, entry => named.Contains(entry.Stream));
    }

    protected override async ValueTask SearchAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        if (SampleRefusal.IsRestKept(settled))
        {
            await ConfirmAsync(part, settled, cancel);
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

        if (settled.IsInDoubt && SampleRefusal.IsOutOfOrder(settled))
        {
            var (isRepeated, open) = await CheckRepeatedAsync(part, settled, cancel);
            if (isRepeated)
            {
                await NoteRepeatedAsync(part, cancel);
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
        else Refuse(part, Judge(settled, settled.IsInDoubt));
    }

    /// <summary>Whether samples are out of order because an earlier attempt has stored them. That attempt was stored
    /// whole or not at all, so a few series stand for all.</summary>
    /// <returns>Also the samples that are not settled yet.</returns>
    private async ValueTask<(bool IsRepeated, int[] Open)> CheckRepeatedAsync(
        int[] part, Settlement settled, CancellationToken cancel)
    {
        var all = Entries.ByStream(part);
        var followed = Array.FindAll(all, series => series.Length > 1);
        foreach (var series in Spread(followed.Length > 0 ? followed : all))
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

    /// <summary>Series with several samples do not stand for those with one: a search may have been ended between them.
    /// </summary>
    private async ValueTask NoteRepeatedAsync(int[] part, CancellationToken cancel)
    {
        var followed = Older(part).Select(place => Entries[place].Stream).ToHashSet(StringComparer.Ordinal);
        var (repeated, single) = Entries.Separate(part, one => followed.Count == 0 || followed.Contains(one.Stream));
        _repeated.UnionWith(repeated.Select(place => Entries[place].Stream));
        await SendAsync([single], isInDoubt: true, cancel);
    }

    /// <summary>Settles a part of which the endpoint says that it has kept all valid samples.</summary>
    private async ValueTask ConfirmAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        var (named, others) = SeparateNamed(part, settled);
        if (Older(others) is [var first, ..] && (await ProbeAsync([first], cancel)).Verdict == Verdict.Accepted)
        {
            // It did not have them after all, or it takes any order. Both ways they can be sent again.
            int[] rest = [.. others.Except([first])];
            if (Memory.TryStep()) await SendAsync([rest, named], settled.IsInDoubt, cancel);
            else Entries.Refuse(Join([rest, named]), settled.AsUnconfirmed());
            return;
        }

        await ProveAsync(others, settled.IsInDoubt, cancel);
        await ProveAsync(named, settled.IsInDoubt, cancel);
        await RefuseTooOldAsync(Older(Entries.NotRefused(part)), settled.IsInDoubt, cancel);

        var isOutOfOrder = SampleRefusal.IsOutOfOrder(settled);
        var suspects = named.Length > 0 ? named : part;
        var left = Entries.NotRefused(suspects);
        var isExplained = (isOutOfOrder && settled.IsInDoubt) || (left.Length < suspects.Length
            && (named.Length == 0 || left.Length == 0 || SampleRefusal.IsTooOld(settled)));
        // Else a sample before a newest one was refused. What is out of order in one series may be so in all.
        if (!isExplained) Entries.Refuse(Older(isOutOfOrder ? part : suspects), settled.AsUnconfirmed());
    }

    /// <summary>Finds the time before which the endpoint takes nothing. It is the same for all series.</summary>
    private async ValueTask RefuseTooOldAsync(int[] older, bool isInDoubt, CancellationToken cancel)
    {
        int[] byTime = [.. older.DistinctBy(TimeOf).OrderBy(TimeOf)];
        Settlement refusal = default;
        var (low, high) = (0, byTime.Length); // before low they are too old, from high on they are not
        for (var at = 0; low < high; at = (low + high) / 2)
        {
            var answer = await ProbeAsync([byTime[at]], cancel);
            if (answer.Verdict == Verdict.Accepted || SampleRefusal.IsOutOfOrder(answer)) high = at;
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
        giveUp: (series, answer) => Entries.Refuse(IsOvertaken(answer) ? [] : series, answer.AsUnconfirmed()),
        cancel);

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
