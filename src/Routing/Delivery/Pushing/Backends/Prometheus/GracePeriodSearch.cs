using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Mimir;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Searching;

namespace Weir.Routing.Delivery.Pushing.Backends.Prometheus;

/// <summary>Finds the samples whose timestamps are further in the past or the future than Mimir's grace periods
/// allow.</summary>
/// <remarks>At the first such sample, Mimir drops the whole <c>TimeSeries</c> element of the request, and keeps the
/// other elements. An element holds the samples of one series from one fragment. Mimir has therefore checked the first
/// sample of each element, so that sample is safe to send again as a probe.</remarks>
internal sealed class GracePeriodSearch(PushEntries entries, SampleRequests requests)
{
    /// <summary>After this many searches of a push, any sample may be sent as a probe, not only the first of a series.
    /// An accepted probe puts the valid samples before it out of order, but otherwise a dense series would need one
    /// search for each sample.</summary>
    private const int SafeSearchesMax = 32;

    /// <summary>The shortest grace period that is assumed, in milliseconds. Samples that span less time cannot include
    /// both one that an ingester accepts and one that is too far in the past.</summary>
    private const long GraceMin = 60_000;

    private int _searches;

    /// <returns>Null if no sample is outside a grace period.</returns>
    public async ValueTask<Result?> RunAsync(int[] part, Settlement answer, CancellationToken cancel)
    {
        if (MimirErrors.GetEffect(answer.Status, answer.Detail) == MimirEffect.Unknown) return null;
        int[][] elements =
            [.. part.GroupBy(place => (entries[place].Fragment, entries[place].Stream), (_, one) => one.ToArray())];

        // An ingester's "too old" can hide the distributor's error about a grace period. If it may, probe the oldest
        // sample.
        var mayHide = SampleRefusal.IsTooOld(answer) && !IsInvalidTime(answer)
            && Array.Exists(elements, element => TimeOf(element[^1]) - TimeOf(element[0]) > GraceMin);
        if (mayHide) answer = await requests.SendAsync([part.MinBy(TimeOf)], isInDoubt: false, cancel);
        var named = IsInvalidTime(answer) ? MimirErrors.FindTimestamp(answer.Detail) : null;
        if (named is null) return null;

        var isPast = SampleRefusal.IsTooOld(answer);
        var probes = ++_searches > SafeSearchesMax ? part : Array.ConvertAll(elements, element => element[0]);
        var limit = isPast ? await FindLimitAsync(probes, named.Value, cancel) : named.Value;
        bool IsInvalid(int place) => isPast ? TimeOf(place) <= limit : TimeOf(place) >= limit;

        var invalid = Array.FindAll(part, IsInvalid);
        var dropped = RejectionSearch.Join(elements.Where(element => Array.Exists(element, IsInvalid)));
        return invalid.Length == 0 ? null
            : new Result(answer, invalid, [.. dropped.Except(invalid)], [.. part.Except(dropped)]);
    }

    private static bool IsInvalidTime(in Settlement answer) =>
        MimirErrors.GetEffect(answer.Status, answer.Detail) == MimirEffect.InvalidTime;

    /// <returns>The newest timestamp that is known to be too far in the past.</returns>
    private async ValueTask<long> FindLimitAsync(int[] probes, long named, CancellationToken cancel)
    {
        int[] byTime = [.. probes.Where(place => TimeOf(place) > named).DistinctBy(TimeOf).OrderBy(TimeOf)];
        var low = 0;
        var high = byTime.Length;
        // The newest goes first, because most pushes of a long backlog are too old as a whole.
        for (var at = high - 1; low < high; at = (low + high) / 2)
        {
            var answer = await requests.SendAsync([byTime[at]], isInDoubt: false, cancel);
            if (IsInvalidTime(answer) && SampleRefusal.IsTooOld(answer)) low = at + 1;
            else high = at;
        }

        return low == 0 ? named : TimeOf(byTime[low - 1]);
    }

    private long TimeOf(int place) => entries[place].Timestamp;

    /// <param name="Dropped">Valid samples that Mimir dropped because their element has an invalid one.</param>
    /// <param name="Others">Samples of the other elements, which Mimir has kept unless they have another error.</param>
    public sealed record Result(Settlement Answer, int[] Invalid, int[] Dropped, int[] Others);
}
