using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Answers;
using Weir.Routing.Delivery.Writers.Backends.Prometheus;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Sending;

/// <summary>Finds the few streams or series of a stuck push that keep getting a 500 while the endpoint accepts
/// others, and has the queue set them aside.</summary>
/// <remarks>It sends only the oldest waiting entry of a stream. Loki and Prometheus accept a repeat of their newest
/// entry and store it once, so the search changes no order.</remarks>
/// <seealso href="docs/reference/answers.md"/>
internal sealed class FailingStreamSearch(ILaneQueue queue, PushSender sender, IPushGate gate, WriterContext context)
{
    /// <summary>Streams of the push that are tried as witnesses in one search. This bounds its cost in an outage.
    /// </summary>
    private const int OwnWitnessesMax = 3;

    /// <summary>Between two searches. A push is stuck after a minute, so a stream that two searches find has failed
    /// for two.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>The same after a search that found too many streams, which takes hundreds of requests.</summary>
    private static readonly TimeSpan IntervalAfterTooMany = TimeSpan.FromMinutes(5);

    private readonly FragmentKind _kind = FragmentKinds.Of(queue.Key.Destination);
    private (long Since, TimeSpan For) _pause = (context.Time.GetTimestamp(), TimeSpan.Zero);
    private PushBody? _witness; // accepted during the current run
    private Fragment? _answered;
    private int _turn;

    private bool IsDue => queue.SetAsideRoom > 0 && context.Time.GetElapsedTime(_pause.Since) >= _pause.For;

    /// <summary>Keeps the end of an answered request of a split push, whose last entry can be a witness.</summary>
    /// <param name="fragment">Null when the push has ended.</param>
    public void KeepAnswered(Fragment? fragment)
    {
        fragment?.Retain();
        _answered?.Release();
        _answered = fragment;
    }

    /// <inheritdoc cref="RunAsync(StuckPart, CancellationToken)"/>
    public async ValueTask RunAsync(PushBody push, Settlement stuck, CancellationToken cancel)
    {
        if (!IsDue) return;
        var joined = new Fragment(default, [], push.Facts, push.Pieces.SelectMany(piece => piece.ToArray()).ToArray());
        if (PushEntries.Read(_kind, [joined], context.Encoders) is { } entries)
            await RunAsync(new StuckPart(entries, entries.All, stuck), cancel);
    }

    /// <summary>Returns if nothing is set aside.</summary>
    /// <exception cref="PushAbandonedException">Streams were set aside.</exception>
    public async ValueTask RunAsync(StuckPart stuck, CancellationToken cancel)
    {
        if (!IsDue || stuck.Places.Length == 0) return;
        _witness = null;
        var first = await FindAsync(stuck, cancel);
        if (first.Count == 0) return;
        await sender.WaitAsync(stuck.Answer, Interval, cancel);
        var failing = await FindAsync(stuck, cancel);
        failing.IntersectWith(first);
        if (failing.Count == 0 || !queue.TrySetAside(failing)) return;
        var (destination, endpoint, tenant, _) = queue.Key;
        context.Events.Log.Write(LogSeverity.Warn, destination,
            "setting aside streams that keep getting a 500 while the endpoint accepts others",
            new("endpoint", endpoint), new("tenant", tenant), new("streams", $"{failing.Count}"),
            new("first", failing.First()), new("detail", stuck.Answer.Detail.Trim()));
        throw new PushAbandonedException();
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

    /// <summary>The evidence is a recent push of another lane, or a witness: the newest entry of a stream that is
    /// stored, or the oldest of one that waits in this push or in a later fragment.</summary>
    private async ValueTask<bool> AcceptsOthersAsync(StuckPart stuck, int[][] streams, CancellationToken cancel)
    {
        if (_witness is not null) return await TestWitnessAsync(_witness, cancel);
        if (gate.SinceAccepted < Interval) return true;
        var answered = _answered is null ? null : PushEntries.Read(_kind, [_answered], context.Encoders);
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

        return await queue.FindWitnessAsync(cancel) is { } later
            && await TestWitnessAsync(PushBody.Join([later], isInDoubt: false), cancel);
    }

    private async ValueTask<bool> TestWitnessAsync(PushBody witness, CancellationToken cancel)
    {
        // "Out of order" means that a failed attempt has stored this series.
        var answer = await sender.SettleAsync(witness, Patience.None, cancel);
        var isAccepted = answer.Verdict == Verdict.Accepted
            || (_kind == FragmentKind.RemoteWrite && SampleRefusal.IsOutOfOrder(answer));
        _witness = isAccepted ? witness : null;
        return isAccepted;
    }

    /// <param name="failing">Gets the streams whose oldest entry fails alone.</param>
    /// <returns>False when there are more than the queue has room for.</returns>
    private async ValueTask<bool> TryBisectAsync(
        StuckPart stuck, int[][] streams, List<int[]> failing, CancellationToken cancel)
    {
        int[] oldest = [.. streams.Select(stream => stream[0])];
        var verdict = (await sender.SettleAsync(stuck.Entries.Slice(oldest), Patience.None, cancel)).Verdict;
        if (verdict == Verdict.Accepted) stuck.Accepted(oldest);
        if (streams.Length == 1 && verdict == Verdict.Stuck) failing.Add(streams[0]);
        if (streams.Length == 1 || verdict is not (Verdict.Stuck or Verdict.TooLarge))
            return failing.Count <= queue.SetAsideRoom;
        var half = streams.Length / 2;
        return await TryBisectAsync(stuck, streams[..half], failing, cancel)
            && await TryBisectAsync(stuck, streams[half..], failing, cancel);
    }
}
