using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;

namespace Weir.Routing.Delivery.Pushing.Backends.Prometheus;

/// <summary>Finds the samples that are too old for an endpoint that, like Prometheus, stores nothing of a rejected
/// request.</summary>
/// <remarks>The age limit cannot be bisected, because once a sample is accepted, the older samples of its series are
/// out of order. So the search moves from old to new, and sends only the oldest undecided sample of a series as a
/// probe. If a probe is too old, so are all older samples of all series. A backlog therefore costs about one small
/// request for each scrape interval.</remarks>
internal sealed class AgeLimitSearch(
    PushEntries entries, SampleRequests requests, SampleSplits splits, SampleMemory memory)
{
    /// <summary>The most milliseconds by which a sample that is sent may be newer than the oldest sample that still
    /// waits. Prometheus rejects samples that are an hour older than its newest sample.</summary>
    public const long LeadMsMax = 30 * 60_000;

    private const long InOrderWindowMs = 60 * 60_000;

    /// <summary>The endpoint's age limit moves with the clock, so the search has to be faster than the clock. The
    /// probes' timestamps may therefore advance by this many times the duration of a request, even if that skips
    /// samples of a very dense series. Otherwise the samples of all series would expire during the search.</summary>
    private const int SpeedMin = 20;

    /// <summary>The number of probes before a search begins to skip samples for <see cref="SpeedMin"/>.</summary>
    private const int ExactProbes = 32;

    private int _probes;

    /// <summary>Whether an answer shows that the oldest of these samples is too old for every series.</summary>
    public bool IsLimit(int[] part, in Settlement answer) =>
        IsLimit(part.Min(TimeOf), answer, splits.AreOvertaken(part));

    /// <param name="part">Samples that were rejected for the age limit.</param>
    /// <param name="margin">Samples this close to the limit would expire before the next request.</param>
    public async ValueTask<Result> RunAsync(
        int[] part, Settlement rejection, TimeSpan margin, CancellationToken cancel)
    {
        int[][] series = [.. entries.ByStream(part).Select(one => one.OrderBy(TimeOf).ToArray())];
        var areOvertaken = splits.AreOvertaken(part);
        var stored = new List<int>();
        var tooOldUntil = part.Min(TimeOf);
        var undecidedUntil = long.MaxValue;
        // Prometheus's out_of_order_time_window applies only to out-of-order samples. The oldest sample need not be
        // one, so probe it too.
        if (SampleRefusal.IsOutsideWindow(rejection) && !areOvertaken && tooOldUntil > long.MinValue) tooOldUntil--;
        while (ListProbes(series, tooOldUntil, undecidedUntil, areOvertaken) is [_, ..] probes)
        {
            var probe = undecidedUntil == long.MaxValue ? probes[^1] : probes[probes.Length / 2];
            _probes++;
            var answer = await requests.SendAsync([probe], isInDoubt: false, cancel);
            if (answer.Verdict == Verdict.Accepted) stored.Add(probe);
            if (IsLimit(TimeOf(probe), answer, areOvertaken)) tooOldUntil = TimeOf(probe);
            else undecidedUntil = TimeOf(probe) - 1;
        }

        var expiredUntil = tooOldUntil + (long)margin.TotalMilliseconds;
        var (tooOld, open) = entries.Separate([.. part.Except(stored)], sample => sample.Timestamp <= expiredUntil);
        if (!areOvertaken) memory.TooOldUntil = tooOld.Length > 0 ? tooOldUntil : long.MinValue;
        var (skipped, rest) = entries.Separate(open, sample =>
            stored.Exists(probe => TimeOf(probe) > sample.Timestamp && entries[probe].Stream == sample.Stream));
        return new Result(tooOld, skipped, rest);
    }

    /// <remarks>With a short out_of_order_time_window, Prometheus also calls a recent sample too old if it is out of
    /// order. It still accepts older samples that are in order.</remarks>
    private bool IsLimit(long timestamp, in Settlement answer, bool areOvertaken) => SampleRefusal.IsTooOld(answer)
        && (!SampleRefusal.IsOutsideWindow(answer) || areOvertaken
            || timestamp < memory.Time.GetUtcNow().ToUnixTimeMilliseconds() - InOrderWindowMs);

    /// <summary>The undecided samples that can be sent safely, oldest first.</summary>
    /// <param name="areOvertaken">True if the samples are out of order already, so that any of them is safe to
    /// send.</param>
    private int[] ListProbes(int[][] series, long tooOldUntil, long undecidedUntil, bool areOvertaken)
    {
        bool IsUndecided(int place) => TimeOf(place) > tooOldUntil && TimeOf(place) <= undecidedUntil;

        int[][] open = [.. series.Select(one => Array.FindAll(one, IsUndecided)).Where(one => one.Length > 0)];
        if (open.Length == 0) return [];
        var oldest = open.Min(one => TimeOf(one[0]));
        var strideMs = _probes < ExactProbes ? 0 : (long)(SpeedMin * requests.RequestTime.TotalMilliseconds);
        // Probe the remembered age limit again, because an operator may have widened the endpoint's window.
        var skipUntil = areOvertaken ? long.MaxValue : Math.Max(memory.TooOldUntil, tooOldUntil + strideMs);
        return
        [
            .. open.SelectMany(one => one.Where(place =>
                    TimeOf(place) <= skipUntil || (place == one[0] && TimeOf(place) - oldest <= LeadMsMax)))
                .DistinctBy(TimeOf).OrderBy(TimeOf),
        ];
    }

    private long TimeOf(int place) => entries[place].Timestamp;

    /// <summary>Classifies all samples of a part, except the probes that were stored.</summary>
    /// <param name="Skipped">Samples within the limit, but older than a stored probe of their series.</param>
    public sealed record Result(int[] TooOld, int[] Skipped, int[] Open);
}
