using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Searching;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>Handles lines that keep getting the same unexplained 500 from Loki.</summary>
/// <remarks>A partial outage fails whole streams, so it proves nothing that Loki accepts other streams. A line becomes
/// a dead letter only if it keeps failing when it is sent alone, while Loki accepts another line of the same stream.
/// Streams that fail as a whole go to the <see cref="FailingStreamSearch"/>.</remarks>
internal sealed class PoisonLineSearch(
    RejectionSearch search, PushEntries entries, IPushPort port, LastAccepted lastAccepted)
{
    /// <summary>How often a line must fail, each time right after Loki has accepted another line of its stream, before
    /// it becomes a dead letter. With the retries of <see cref="RetryPolicy.Usual"/>, it has then failed for at least
    /// two minutes.</summary>
    private const int Confirmations = 6;

    /// <summary>The most nanoseconds by which a line that is sent as a test may be newer than the oldest waiting line
    /// of its stream. Loki rejects lines that are an hour behind by default.</summary>
    private const long AheadMax = 30 * 60 * 1_000_000_000L;

    private static readonly TimeSpan ConfirmationInterval = TimeSpan.FromSeconds(10);

    // The last accepted line of each stream. Loki accepts that line again without storing it twice.
    private readonly Dictionary<string, (PushEntries Push, int Place)> _neighbours = new(StringComparer.Ordinal);

    // The indexes of all lines that were in a request that kept getting a 500. Some may have been settled since.
    private readonly SortedSet<int> _stuck = [];

    /// <summary>Records the lines of a request that keeps getting a 500. Pass the lines as they were first pushed,
    /// including those that a lookup has since found stored.</summary>
    public void NoteStuck(int[] part) => _stuck.UnionWith(part);

    /// <summary>Returns when every line of the part is stored or refused.</summary>
    public async ValueTask RunAsync(int[] part, Settlement stuck, CancellationToken cancel)
    {
        NoteStuck(part);

        // Collect accepted lines that can be resent to test a stream: earlier ones of this push, and of recent pushes.
        NoteNeighbours(entries, entries.NotRefused(entries.All[..part[0]]));
        if (lastAccepted.Decode() is { } recent) NoteNeighbours(recent, recent.All);
        for (var round = 0; stuck.Verdict == Verdict.Stuck; round++)
        {
            part = await SetAsideStreamsAsync(stuck.Rest ?? part, stuck, cancel);
            if (part.Length > 0) part = await IsolateAsync(part, stuck, round, cancel);
            if (part.Length == 0) return;
            stuck = await PushAsync(part, RetryPolicy.Usual with { Failures = stuck.Failures }, cancel);
        }

        await search.ResolveAsync(part, stuck, cancel);
    }

    /// <summary>Looks for streams that fail as a whole. If any is set aside, the search ends with an
    /// <see cref="OperationCanceledException"/>.</summary>
    /// <returns>The lines of the part that the tests have not delivered.</returns>
    private async ValueTask<int[]> SetAsideStreamsAsync(int[] part, Settlement stuck, CancellationToken cancel)
    {
        var delivered = new List<int>();
        var suspects = new StuckPart(entries, part, stuck)
        {
            Stored = entries.NotRefused([.. _stuck.Except(part)]),
            Accepted = places =>
            {
                NoteNeighbours(entries, places);
                delivered.AddRange(places);
            },
            FailsAsWholeAsync = async stream =>
            {
                var accepted = await TestStreamAsync(stream, cancel);
                delivered.AddRange(accepted ?? []);
                return accepted is null;
            },
        };
        await port.SetAsideAsync(suspects, cancel);
        return [.. part.Except(delivered)];
    }

    /// <returns>The lines that still wait.</returns>
    private async ValueTask<int[]> IsolateAsync(int[] part, Settlement stuck, int round, CancellationToken cancel)
    {
        // Test only one stream per call, taking turns, so that a total outage costs few requests.
        var streams = entries.ByStream(part);
        var tested = streams[round % streams.Length];
        if (await TestStreamAsync(tested, cancel) is not { } accepted) return part;
        var failing = await FindFailingAsync([.. part.Except(accepted)], [entries[tested[0]].Stream], cancel);
        var suspects = failing.FindAll(lines => lines.Length == 1);
        for (var done = 0; done < Confirmations && suspects.Count > 0; done++)
        {
            await port.WaitAsync(new(ConfirmationInterval, stuck.ToAnswer()) { Least = ConfirmationInterval }, cancel);
            foreach (var line in suspects.ToArray())
            {
                if (!await TestNeighbourAsync(line[0], cancel)) suspects.Remove(line);
                else if (await SendOnceAsync(line, cancel) is [])
                {
                    suspects.Remove(line);
                    failing.Remove(line);
                }
            }
        }

        entries.Refuse(RejectionSearch.Join(suspects), stuck);
        return entries.NotRefused(RejectionSearch.Join(failing));
    }

    /// <summary>Bisects a part, and settles the lines that do not fail.</summary>
    /// <param name="healthy">The streams that are known to accept lines. Only these are split.</param>
    /// <returns>The smallest failing groups that were found.</returns>
    private async ValueTask<List<int[]>> FindFailingAsync(int[] part, HashSet<string> healthy, CancellationToken cancel)
    {
        part = await SendOnceAsync(part, cancel);
        if (part.Length == 0) return [];
        if (part.Length > 1 && entries.ByStream(part).Length == 1 && !healthy.Contains(entries[part[0]].Stream))
        {
            if (await TestStreamAsync(part, cancel) is not { } accepted) return [part];
            healthy.Add(entries[part[0]].Stream);
            part = [.. part.Except(accepted)];
        }

        if (search.TrySplit(part, byStreamOnly: false) is not [var first, var second]) return [part];
        return [.. await FindFailingAsync(first, healthy, cancel), .. await FindFailingAsync(second, healthy, cancel)];
    }

    /// <summary>Tests whether Loki accepts any line of one stream.</summary>
    /// <returns>The lines that the test has delivered, if any; null when Loki accepted nothing.</returns>
    private async ValueTask<int[]?> TestStreamAsync(int[] stream, CancellationToken cancel)
    {
        if (await TestNeighbourAsync(stream[0], cancel)) return [];
        // If Loki rejects the oldest lines as too far behind, that does not show whether it accepts the stream. Go on
        // to newer lines then: storing those can no longer harm the older ones, which are rejected anyway.
        for (var areInvalid = true; areInvalid && stream.Length > 0;)
        {
            var oldest = stream.Min(place => entries[place].Timestamp);
            (var near, stream) = entries.Separate(stream, entry => entry.Timestamp - oldest <= AheadMax);
            foreach (var place in RejectionSearch.Spread(near))
            {
                var verdict = (await PushAsync([place], RetryPolicy.Probe, cancel)).Verdict;
                if (verdict == Verdict.Accepted) return [place];
                areInvalid &= verdict == Verdict.Invalid;
            }
        }

        return null;
    }

    private async ValueTask<bool> TestNeighbourAsync(int place, CancellationToken cancel)
    {
        if (!_neighbours.TryGetValue(entries[place].Stream, out var line)) return false;
        var answer = await port.SettleAsync(line.Push.Slice([line.Place]), RetryPolicy.Probe, cancel);
        return answer.Verdict == Verdict.Accepted;
    }

    /// <returns>The lines that got a 500. The others are settled.</returns>
    private async ValueTask<int[]> SendOnceAsync(int[] part, CancellationToken cancel)
    {
        if (part.Length == 0) return [];
        var answer = await PushAsync(part, RetryPolicy.Probe, cancel);
        if (answer.Verdict == Verdict.Stuck) return answer.Rest ?? part;
        await search.ResolveAsync(part, answer, cancel);
        NoteNeighbours(entries, entries.NotRefused(part));
        return [];
    }

    private async ValueTask<Settlement> PushAsync(int[] part, RetryPolicy policy, CancellationToken cancel)
    {
        var answer = await port.SettleAsync(entries.Slice(part) with { IsInDoubt = true }, policy, cancel);
        if (answer.Verdict == Verdict.Accepted) NoteNeighbours(entries, part);
        return answer;
    }

    private void NoteNeighbours(PushEntries push, int[] places)
    {
        foreach (var place in places) _neighbours[push[place].Stream] = (push, place);
    }
}
