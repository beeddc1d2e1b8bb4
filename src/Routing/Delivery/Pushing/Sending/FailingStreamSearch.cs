using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Sending;

/// <summary>Finds the few streams or series of a stuck push that keep getting a 500 while the endpoint accepts
/// others, and has the queue set them aside.</summary>
/// <remarks>It sends only the oldest waiting entry of a stream. Loki and Prometheus accept a repeat of their newest
/// entry and store it once, so the search changes no order.</remarks>
/// <seealso href="docs/reference/answers.md"/>
internal sealed class FailingStreamSearch(BackendContext context, IBackend backend, IPushPort port, IPushGate gate)
{
    /// <summary>The most streams of a push that one search sends as tests of whether the endpoint accepts anything.
    /// This bounds its cost in an outage.</summary>
    private const int OwnWitnessesMax = 3;

    /// <summary>The wait between two searches. A push counts as stuck after a minute, so a stream that two searches
    /// find has failed for two minutes.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>The wait after a search that found too many failing streams, which takes hundreds of
    /// requests.</summary>
    private static readonly TimeSpan IntervalAfterTooMany = TimeSpan.FromMinutes(5);

    private readonly ILaneQueue _queue = context.Queue;
    private (long Since, TimeSpan For) _pause = (context.Time.GetTimestamp(), TimeSpan.Zero);
    private PushBody? _witness; // a test entry that the endpoint accepted during this search
    private Fragment? _answered;
    private int _turn;

    private bool IsDue => _queue.SetAsideRoom > 0 && context.Time.GetElapsedTime(_pause.Since) >= _pause.For;

    /// <summary>Keeps the last fragment of an answered request. Its last entry can be resent to test whether the
    /// endpoint accepts other streams.</summary>
    /// <param name="fragment">The request's last fragment; null when the push has ended.</param>
    public void KeepAnswered(Fragment? fragment)
    {
        fragment?.Retain();
        _answered?.Release();
        _answered = fragment;
    }

    /// <returns>Null unless the request is stuck and a search is due.</returns>
    public StuckPart? FindDue(PushStep.SetAside step)
    {
        var (push, stuck) = step;
        if (stuck is null || !IsDue) return null;
        var joined = new Fragment(default, [], push.Facts, push.Pieces.SelectMany(piece => piece.ToArray()).ToArray());
        var entries = context.Decode([joined]);
        return entries is null ? null : new StuckPart(entries, entries.All, stuck.Value);
    }

    /// <returns>True if streams were set aside. The push's fragments are then back in the queue, and the push has to
    /// end.</returns>
    public async ValueTask<bool> TrySetAsideAsync(StuckPart stuck, CancellationToken cancel)
    {
        if (!IsDue || stuck.Places.Length == 0) return false;
        _witness = null;
        var first = await FindAsync(stuck, cancel);
        if (first.Count == 0) return false;
        await port.WaitAsync(new PushStep.Wait(Interval, stuck.Answer.ToAnswer()) { Least = Interval }, cancel);
        var failing = await FindAsync(stuck, cancel);
        failing.IntersectWith(first);
        if (failing.Count == 0 || !_queue.TrySetAside(failing)) return false;
        var (destination, endpoint, tenant, _) = _queue.Key;
        context.Writer.Events.Log.Write(LogSeverity.Warn, destination,
            "setting aside streams that keep getting a 500 while the endpoint accepts others",
            new("endpoint", endpoint), new("tenant", tenant), new("streams", $"{failing.Count}"),
            new("first", failing.First()), new("detail", stuck.Answer.Detail.Trim()));
        return true;
    }

    private async ValueTask<HashSet<string>> FindAsync(StuckPart stuck, CancellationToken cancel)
    {
        _pause = (context.Time.GetTimestamp(), Interval);
        var streams = stuck.Entries.ByStream(stuck.Places);
        if (!await AcceptsOthersAsync(stuck, streams, cancel)) return [];
        var failing = new List<int[]>();
        if (!await TryBisectAsync(stuck, streams, failing, cancel))
        {
            _pause = (context.Time.GetTimestamp(), IntervalAfterTooMany);
            return [];
        }

        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var stream in failing)
            if (await stuck.FailsAsWholeAsync(stream)) names.Add(stuck.Entries[stream[0]].Stream);
        return names;
    }

    /// <summary>Tests whether the endpoint accepts streams other than the failing ones. It does if it has recently
    /// accepted a push of another lane, or accepts a single test entry (a "witness"). That entry is the newest of a
    /// stream that is already stored, or the oldest of a stream that waits in this push or in a later
    /// fragment.</summary>
    private async ValueTask<bool> AcceptsOthersAsync(StuckPart stuck, int[][] streams, CancellationToken cancel)
    {
        if (_witness is not null) return await TestWitnessAsync(_witness, cancel);
        if (gate.SinceAccepted < Interval) return true;
        var answered = _answered is null ? null : context.Decode([_answered]);
        if (answered?.Count > 0 && await TestWitnessAsync(answered.Slice([answered.Count - 1]), cancel)) return true;
        var entries = stuck.Entries;
        var waiting = streams.Select(stream => entries[stream[0]].Stream).ToHashSet(StringComparer.Ordinal);
        var stored = entries.ByStream(entries.Separate(stuck.Stored, one => !waiting.Contains(one.Stream)).Matching);
        int[] own = stored.Length > 0 ? [.. stored.Select(stream => stream[^1])]
            : streams.Length > 1 ? [.. streams.Select(stream => stream[0])] : [];
        var (count, turn) = (Math.Min(own.Length, OwnWitnessesMax), _turn++);
        for (var i = 0; i < count; i++)
        {
            int[] witness = [own[(turn + i * own.Length / count) % own.Length]];
            if (!await TestWitnessAsync(entries.Slice(witness), cancel)) continue;
            stuck.Accepted(witness);
            return true;
        }

        return await _queue.FindWitnessAsync(cancel) is { } later
            && await TestWitnessAsync(PushBody.Join([later], isInDoubt: false), cancel);
    }

    private async ValueTask<bool> TestWitnessAsync(PushBody witness, CancellationToken cancel)
    {
        // "Out of order" counts as accepted too, because it means that a failed attempt has stored this series.
        var answer = await port.SettleAsync(witness, RetryPolicy.Probe, cancel);
        var isAccepted = answer.Verdict == Verdict.Accepted || backend.IsOvertaken(answer);
        _witness = isAccepted ? witness : null;
        return isAccepted;
    }

    /// <param name="failing">Receives the streams whose oldest entry fails when it is sent alone.</param>
    /// <returns>False if more streams fail than the queue can set aside.</returns>
    private async ValueTask<bool> TryBisectAsync(
        StuckPart stuck, int[][] streams, List<int[]> failing, CancellationToken cancel)
    {
        int[] oldest = [.. streams.Select(stream => stream[0])];
        var verdict = (await port.SettleAsync(stuck.Entries.Slice(oldest), RetryPolicy.Probe, cancel)).Verdict;
        if (verdict == Verdict.Accepted) stuck.Accepted(oldest);
        if (streams.Length == 1 && verdict == Verdict.Stuck) failing.Add(streams[0]);
        if (streams.Length == 1 || verdict is not (Verdict.Stuck or Verdict.TooLarge))
            return failing.Count <= _queue.SetAsideRoom;
        var half = streams.Length / 2;
        return await TryBisectAsync(stuck, streams[..half], failing, cancel)
            && await TryBisectAsync(stuck, streams[half..], failing, cancel);
    }
}
