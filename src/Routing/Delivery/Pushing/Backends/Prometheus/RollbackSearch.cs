using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;

namespace Weir.Routing.Delivery.Pushing.Backends.Prometheus;

/// <summary>Isolates the rejected samples of one push at an endpoint that, like Prometheus, stores nothing of a
/// rejected request and names no series.</summary>
/// <remarks>It separates jobs and senders first, then timestamps, because rejected samples tend to be the oldest, and
/// only then halves the series blindly.</remarks>
internal sealed class RollbackSearch(
    SampleSearch search, PushEntries entries, SampleRequests requests, SampleSplits splits, SampleMemory memory)
{
    /// <summary>The number of halvings in each push that do not count against the lane's search budget. One job that
    /// has used up the budget then does not cost other jobs their samples.</summary>
    private const int FreeStepsMax = 32;

    /// <summary>After this many rejected requests in a row, further halving is unlikely to save samples. Narrowing
    /// 65,536 series down to one takes 16 halvings of two requests each.</summary>
    private const int RejectionsMax = 32;

    /// <summary>Replaces <see cref="RejectionsMax"/> for series that were also rejected in earlier pushes.</summary>
    private const int ExpectedRejectionsMax = 4;

    private int _freeSteps = FreeStepsMax;
    private int _rejections; // consecutive rejections

    /// <summary>Whether the search has reached the series that were rejected in earlier pushes.</summary>
    public bool IsRejectionExpected { get; set; }

    /// <summary>Settles every sample of a rejected part.</summary>
    public async ValueTask RunAsync(int[] part, Settlement answer, CancellationToken cancel)
    {
        var spanMs = part.Max(place => entries[place].Timestamp) - part.Min(place => entries[place].Timestamp);
        if (spanMs > AgeLimitSearch.LeadMsMax && splits.HalveByTime(part) is { } periods && TryInformedStep())
        {
            foreach (var period in periods)
            {
                if (await SendAsync(period, answer, cancel) is { } rejected)
                    await RunAsync(period, rejected.Answer, cancel);
            }

            return;
        }

        var senders = await SeparateSendersAsync(new Rejected(part, answer), cancel);
        var jobs = new HashSet<string>(StringComparer.Ordinal);
        foreach (var sender in senders)
        {
            var isFirstOfJob = jobs.Add(SampleSplits.GetJob(entries[sender.Part[0]]));
            if (isFirstOfJob) _rejections = 0;
            await BisectAsync(sender, mayBeSingle: isFirstOfJob, cancel);
        }
    }

    /// <summary>Splits a rejected part by job and sender, and sends the pieces. It works breadth first, so that the
    /// samples of senders without errors are delivered before the others use up the search budget.</summary>
    /// <returns>The parts that are still rejected.</returns>
    private async ValueTask<List<Rejected>> SeparateSendersAsync(Rejected whole, CancellationToken cancel)
    {
        var senders = new List<Rejected>();
        var open = new Queue<Rejected>([whole]);
        while (open.TryDequeue(out var next))
        {
            var jobs = splits.HalveByJob(next.Part);
            var halves = jobs ?? splits.HalveBySender(next.Part);
            if (halves is null || !((jobs is not null && TryFreeStep()) || TryInformedStep()))
            {
                senders.Add(next);
                continue;
            }

            foreach (var half in halves)
                if (await SendAsync(half, next.Answer, cancel) is { } rejected) open.Enqueue(rejected);
        }

        return senders;
    }

    /// <param name="mayBeSingle">Whether all responses so far are consistent with a single faulty series, which is
    /// cheap to find.</param>
    private async ValueTask BisectAsync(Rejected whole, bool mayBeSingle, CancellationToken cancel)
    {
        var (known, others) = entries.Separate(whole.Part, sample => memory.WasRefused(sample.Stream));
        int[][]? parts = known.Length > 0 && others.Length > 0 ? [others, known] : null;
        if (parts is null && splits.HalveByTime(whole.Part) is { } periods && TryInformedStep()) parts = periods;
        if (parts is not null)
        {
            // The older half has to be settled before the newer one is sent.
            foreach (var part in parts)
            {
                if (await SendAsync(part, whole.Answer, cancel) is { } rejected)
                    await BisectAsync(rejected, mayBeSingle, cancel);
            }

            return;
        }

        var halves = splits.HalveBySeries(whole.Part);
        if (halves is null || !((mayBeSingle && TryFreeStep()) || TryBlindStep()))
        {
            search.Reject(whole.Part, whole.Answer);
            if (halves is null) memory.NoteRefused(entries[whole.Part[0]].Stream);
            return;
        }

        var first = await SendAsync(halves[0], whole.Answer, cancel);
        var second = await SendAsync(halves[1], whole.Answer, cancel);
        if (first is not null) await BisectAsync(first, mayBeSingle && second is null, cancel);
        if (second is not null) await BisectAsync(second, mayBeSingle && first is null, cancel);
    }

    /// <returns>Null when the part is settled.</returns>
    private async ValueTask<Rejected?> SendAsync(int[] part, Settlement before, CancellationToken cancel)
    {
        var answer = await requests.SendAsync(part, before.IsInDoubt, cancel);
        _rejections = answer.Verdict == Verdict.Accepted ? 0 : _rejections + 1;
        if (answer.Verdict == Verdict.Accepted)
            foreach (var place in part) memory.ForgetRefused(entries[place].Stream);
        if (search.IsUnexplained(part, answer)) return new Rejected(part, answer);
        await search.ResolveAsync(part, answer, cancel);
        return null;
    }

    private bool TryFreeStep()
    {
        if (_freeSteps == 0 || IsRejectionExpected) return false;
        _freeSteps--;
        return true;
    }

    private bool TryInformedStep() => TryExtraStep() || memory.TryStep();

    private bool TryBlindStep() => memory.TryStep() || (_rejections < RejectionsMax && TryExtraStep());

    private bool TryExtraStep() => !(IsRejectionExpected && _rejections >= ExpectedRejectionsMax)
        && memory.TryExtraStep(requests.RequestTime);

    private sealed record Rejected(int[] Part, Settlement Answer);
}
