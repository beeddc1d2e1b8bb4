using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Searching;

namespace Weir.Routing.Delivery.Pushing.Backends.Prometheus;

/// <summary>Finds out which series of a push an earlier attempt has stored, although it failed.</summary>
/// <remarks>One stored series makes the endpoint reject a whole request as "out of order", so each series needs its own
/// test request. A timeout or an outage affects either all series or those of some ingesters, and testing a small
/// selection of series (a spot check) detects both. Every series is tested only if the spot check has mixed results, or
/// after a 500 that a single series may have caused.</remarks>
/// <param name="isRetaken">True if an earlier writer may have sent these samples, and later ones too.</param>
internal sealed class RepeatCheck(PushEntries entries, SampleRequests requests, bool isRetaken)
{
    /// <summary>The number of series in a spot check, which tests whether an earlier attempt was stored. It misses a
    /// failure of a tenth of the series once in 850 times, and takes 10 s at 150 ms per request.</summary>
    private const int SpotSeries = 64;

    /// <summary>A spot check probes the oldest sample of each series, and the newest samples of this many.</summary>
    private const int ThoroughSeries = 8;

    /// <summary>The number of series in a spot check after an earlier one of the same push has passed.</summary>
    private const int LaterSpotSeries = ThoroughSeries;

    /// <summary>The most series of a push that are checked one by one. The samples of further series are
    /// unconfirmed.</summary>
    private const int CheckedSeriesMax = 10_000;

    /// <summary>The most resends of the whole part, each after a spot check, before every series gets its own
    /// request.</summary>
    private const int ResendsMax = 3;

    private readonly HashSet<int> _checked = []; // samples that had a request with only their series
    private readonly HashSet<string> _repeated = new(StringComparer.Ordinal);
    private HashSet<int>? _followed;
    private int _checkedSeries;
    private int _resends;
    private int _spotSeries = SpotSeries;

    /// <summary>Whether the series seems to be stored. Its newest sample still has to prove that.</summary>
    public bool IsRepeated(string series) => _repeated.Contains(series);

    /// <summary>Whether the push has a later sample of the same series.</summary>
    public bool IsFollowed(int sample) =>
        (_followed ??= [.. entries.ByStream(entries.All).SelectMany(series => series[..^1])]).Contains(sample);

    public bool HasUnchecked(int[] part) => ListUnchecked(part).Length > 0;

    /// <summary>Resends series to an endpoint that keeps the valid samples of a rejected request, so that each series
    /// gets an attempt. A rejection of one series can hide the failure of another.</summary>
    public async ValueTask ResendAsync(int[] part, Settlement settled, bool checksEach, CancellationToken cancel)
    {
        while (!checksEach && ListUnchecked(part) is { Length: > SpotSeries } all && ++_resends <= ResendsMax)
        {
            var wasMissing = await ResendEachAsync(all[..SpotSeries], settled, cancel);
            var answer = await requests.SendAsync(RejectionSearch.Join(all[SpotSeries..]), isInDoubt: false, cancel);
            if (answer.Verdict == Verdict.Accepted || (answer.Verdict == Verdict.Tainted && !wasMissing)) return;
            checksEach = !SampleRefusal.IsRestKept(answer);
        }

        await ResendEachAsync(ListUnchecked(part), settled, cancel);
    }

    /// <summary>Checks the series that have several samples, at an endpoint that rolls rejected requests
    /// back.</summary>
    /// <returns>The parts that are still to be sent.</returns>
    public async ValueTask<Remainder> CheckSeriesAsync(
        int[] part, Settlement settled, bool checksEach, CancellationToken cancel)
    {
        var all = ListUnchecked(part);
        int[] others = [.. part.Except(RejectionSearch.Join(all))];
        var missing = new List<int[]>();
        var rest = all;
        if (!checksEach && all.Length > _spotSeries)
        {
            var spot = all[.._spotSeries];
            var seemStored = await SpotCheckAsync(spot, missing, cancel);
            rest = [.. seemStored, .. all[spot.Length..]];
            // If under a quarter of the tested series seem stored, assume that the earlier attempt stored nothing, and
            // that those few series are out of order for another reason.
            var isUnstored = seemStored.Count < spot.Length / 4;
            if (seemStored.Count == spot.Length && await AreNearlyWholeAsync(spot[..ThoroughSeries], cancel))
            {
                isUnstored = !isRetaken && !await HasAnyNewestAsync(spot[..ThoroughSeries], cancel);
                if (!isUnstored)
                {
                    _spotSeries = LaterSpotSeries;
                    NoteRepeated(RejectionSearch.Join(all));
                    return new Remainder([others], MayBeStored: true);
                }
            }

            if (isUnstored)
                return new Remainder([RejectionSearch.Join([.. missing, .. rest, others])], MayBeStored: false);
        }

        foreach (var series in rest)
            if (TryBeginCheck(series, settled)) missing.Add(await CheckAsync(series, settled, cancel));
        return new Remainder([RejectionSearch.Join(missing), others], MayBeStored: true);
    }

    /// <summary>Checks whether samples are out of order because an earlier attempt has stored them.</summary>
    /// <param name="part">The samples of one series, or of several series with one sample each. In the second case,
    /// testing a few is enough, because the search ends by resending the newest sample of each series.</param>
    /// <returns>The samples that are not settled yet.</returns>
    public async ValueTask<int[]> CheckAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        foreach (var series in RejectionSearch.Spread(entries.ByStream(part)))
        {
            foreach (var at in new[] { 0, Math.Max(series.Length - 2, 0) }.Distinct())
            {
                var answer = await ProbeAsync(series[at], cancel);
                if (SampleRefusal.IsOutOfOrder(answer)) continue;
                if (answer.Verdict != Verdict.Accepted) return part;
                entries.Refuse(series[..at], settled.AsUnconfirmed());
                return [.. part.Except(series[..(at + 1)])];
            }
        }

        NoteRepeated(part);
        _checked.UnionWith(part);
        return [];
    }

    /// <summary>Sends the oldest sample of each series, which cannot put another sample of the push out of
    /// order.</summary>
    /// <param name="missing">Receives the unsent samples of the series that are not stored.</param>
    /// <returns>The series of which the endpoint has a newer sample.</returns>
    private async ValueTask<List<int[]>> SpotCheckAsync(int[][] spot, List<int[]> missing, CancellationToken cancel)
    {
        var seemStored = new List<int[]>();
        foreach (var series in spot)
        {
            var answer = await ProbeAsync(series[0], cancel);
            if (SampleRefusal.IsOutOfOrder(answer)) seemStored.Add(series);
            else missing.Add(answer.Verdict == Verdict.Accepted ? series[1..] : series);
        }

        return seemStored;
    }

    /// <summary>Probes the second newest sample of each series. Returns false if the endpoint has only the beginning of
    /// a series, as after a kill during a search.</summary>
    private async ValueTask<bool> AreNearlyWholeAsync(int[][] spot, CancellationToken cancel)
    {
        foreach (var series in spot.Where(series => series.Length > 2))
            if (!SampleRefusal.IsOutOfOrder(await ProbeAsync(series[^2], cancel))) return false;
        return true;
    }

    /// <summary>Probes the newest sample of each series. Returns false if the endpoint accepts none, which means that
    /// another sender is ahead.</summary>
    private async ValueTask<bool> HasAnyNewestAsync(int[][] spot, CancellationToken cancel)
    {
        foreach (var series in spot)
        {
            // Do not probe if a later request has newer samples of the series: the probe must not overtake it.
            if (IsFollowed(series[^1])) return true;
            if ((await ProbeAsync(series[^1], cancel)).Verdict == Verdict.Accepted) return true;
        }

        return false;
    }

    /// <returns>Whether the endpoint lacked any of the series.</returns>
    private async ValueTask<bool> ResendEachAsync(int[][] all, Settlement settled, CancellationToken cancel)
    {
        var wasMissing = false;
        foreach (var series in all)
        {
            if (!TryBeginCheck(series, settled)) continue;
            var answer = await requests.SendAsync(series, isInDoubt: false, cancel);
            if (answer.Verdict == Verdict.Accepted) wasMissing = true;
            else if (answer.Verdict != Verdict.Tainted) entries.Refuse(series, answer.AsUnconfirmed());
        }

        return wasMissing;
    }

    /// <summary>Lists the series with several samples that have not had a request of their own. They are shuffled, but
    /// the list begins with one series of each job, because a gateway may route by the <c>job</c> label.</summary>
    private int[][] ListUnchecked(int[] part)
    {
        int[][] all =
        [
            .. entries.ByStream(part).Where(series => IsFollowed(series[0]) && !_checked.Contains(series[0]))
                .OrderBy(series => SampleMemory.Hash(entries[series[0]].Stream)),
        ];
        return [.. all.DistinctBy(series => SampleSplits.GetJob(entries[series[0]])).Take(SpotSeries / 2).Union(all)];
    }

    /// <returns>False if <see cref="CheckedSeriesMax"/> series have been checked already. The samples of this series
    /// are then marked as unconfirmed.</returns>
    private bool TryBeginCheck(int[] series, in Settlement settled)
    {
        _checked.UnionWith(series);
        if (++_checkedSeries <= CheckedSeriesMax) return true;
        entries.Refuse(series, settled.AsUnconfirmed());
        return false;
    }

    private void NoteRepeated(int[] part) => _repeated.UnionWith(part.Select(place => entries[place].Stream));

    private ValueTask<Settlement> ProbeAsync(int sample, CancellationToken cancel) =>
        requests.SendAsync([sample], isInDoubt: false, cancel);

    /// <param name="MayBeStored">False if the check has shown that the earlier attempt was not stored.</param>
    public sealed record Remainder(int[][] Parts, bool MayBeStored);
}
