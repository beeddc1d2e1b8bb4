using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;

namespace Weir.Routing.Delivery.Pushing.Searching;

/// <summary>Finds out, for each entry of a push that was not accepted, whether the endpoint has it. This is not on the
/// hot path.</summary>
/// <remarks>An entry counts as delivered unless it is marked as rejected in <see cref="PushEntries"/>, so each method
/// here ends with every entry of its part proven or rejected. A proof is an accepted push, a query that returns the
/// entry, or a response that lists all rejections. This class has the logic that all protocols share, which is all that
/// OTLP needs.</remarks>
/// <seealso href="docs/decisions/0062-proof-of-delivery.md"/>
internal class RejectionSearch(PushEntries entries, IPushPort port, RefusalMemory memory)
{
    protected PushEntries Entries => entries;

    protected IPushPort Port => port;

    protected RefusalMemory Memory => memory;

    /// <summary>Settles every entry of the push, which was answered with <paramref name="settled"/>.</summary>
    public virtual ValueTask RunAsync(Settlement settled, CancellationToken cancel) =>
        ResolveAsync(entries.All, settled, cancel);

    /// <summary>Settles every entry of a part that was answered with <paramref name="settled"/>.</summary>
    public async ValueTask ResolveAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        part = settled.Rest ?? part;
        if (part.Length == 0) return;
        switch (settled.Verdict)
        {
            case Verdict.Accepted:
                return;
            case Verdict.TooLarge when part.Length > 1:
                await SendAsync(Halve(part), settled.IsInDoubt, cancel);
                return;
            case Verdict.TooLarge when settled.Status is 0 or AnswerTable.TooManyRequests:
                await SendAsync([part], settled.IsInDoubt, cancel); // retry it whole: one entry cannot be split
                return;
            case Verdict.TooLarge or Verdict.Refused:
                entries.Refuse(part, settled);
                return;
            default:
                await SearchAsync(part, settled, cancel);
                return;
        }
    }

    /// <summary>Settles a part of which the endpoint rejects some entries. This default assumes that it has stored none
    /// of the others.</summary>
    protected virtual async ValueTask SearchAsync(int[] part, Settlement settled, CancellationToken cancel)
    {
        if (TrySplit(part, byStreamOnly: false) is { } parts) await SendAsync(parts, settled.IsInDoubt, cancel);
        else Refuse(part, settled);
    }

    /// <summary>The entries of the streams that an answer names, and the others.</summary>
    protected virtual (int[] Named, int[] Others) SeparateNamed(int[] part, in Settlement answer) => ([], part);

    /// <summary>Marks entries as rejected. If they all belong to one stream, remembers that stream as
    /// rejected.</summary>
    protected void Refuse(int[] part, in Settlement settled)
    {
        if (entries.ByStream(part) is [var only]) memory.NoteRefused(entries[only[0]].Stream);
        entries.Refuse(part, settled);
    }

    /// <summary>Sends parts one after the other, and settles their entries.</summary>
    protected async ValueTask SendAsync(int[][] parts, bool isInDoubt, CancellationToken cancel)
    {
        foreach (var part in parts.Where(part => part.Length > 0))
            await ResolveAsync(part, await PushAsync(part, isInDoubt, RetryPolicy.Usual, cancel), cancel);
    }

    /// <summary>Sends entries only to see the response. It settles nothing.</summary>
    protected virtual ValueTask<Settlement> ProbeAsync(int[] part, CancellationToken cancel) =>
        PushAsync(part, isInDoubt: false, RetryPolicy.Endless, cancel);

    /// <summary>Sends the newest entry of each stream only to see the response.</summary>
    protected virtual ValueTask<Settlement> ProbeNewestAsync(int[][] streams, CancellationToken cancel) =>
        ProbeAsync(SelectNewest(streams), cancel);

    protected static int[] SelectNewest(int[][] streams) => [.. streams.Select(stream => stream[^1]).Order()];

    /// <summary>Finds the streams that the endpoint accepts, and rejects the others. It resends only the newest entry
    /// of each stream, which Loki and Prometheus accept twice and store once.</summary>
    /// <param name="refuse">Called for streams that the endpoint rejects.</param>
    /// <param name="giveUp">Called for streams that the search has no steps left for.</param>
    protected async ValueTask ProveAsync(
        int[] part, Action<int[], Settlement> refuse, Action<int[], Settlement> giveUp, CancellationToken cancel)
    {
        if (part.Length == 0) return;
        var streams = entries.ByStream(part);
        var answer = await ProbeNewestAsync(streams, cancel);
        if (answer.Verdict == Verdict.Accepted) return;
        var (named, others) = SeparateNamed(part, answer);
        if (streams.Length == 1 || others.Length == 0) refuse(part, answer);
        else if (named.Length > 0 && TrySeparateRefused(part) is null && TryStep())
        {
            refuse(named, answer);
            await ProveAsync(others, refuse, giveUp, cancel);
        }
        else if (TrySplit(part, byStreamOnly: true) is { } parts)
            foreach (var one in parts) await ProveAsync(one, refuse, giveUp, cancel);
        else giveUp(part, answer);
    }

    /// <returns>False when the search has used up its budget.</returns>
    protected virtual bool TryStep() => memory.TryStep();

    /// <summary>Splits a part in two: the recently rejected streams and the others, or else two halves.</summary>
    /// <returns>Null if the part cannot be split, or the lane has no search steps left.</returns>
    public int[][]? TrySplit(int[] part, bool byStreamOnly)
    {
        if (TrySeparateRefused(part) is { } apart) return apart;
        var streams = entries.ByStream(part);
        if ((byStreamOnly ? streams.Length : part.Length) < 2 || !TryStep()) return null;
        return streams.Length == 1 ? Halve(part) : [.. Halve(streams).Select(Join)];
    }

    public static int[] Join(IEnumerable<int[]> parts) => [.. parts.SelectMany(part => part).Order()];

    protected static T[][] Halve<T>(T[] all) => [all[..(all.Length / 2)], all[(all.Length / 2)..]];

    /// <summary>Returns the first, the middle and the last item, without repeats.</summary>
    public static IEnumerable<T> Spread<T>(T[] all) =>
        new[] { 0, all.Length / 2, all.Length - 1 }.Distinct().Select(place => all[place]);

    private int[][]? TrySeparateRefused(int[] part) =>
        entries.Separate(part, entry => memory.WasRefused(entry.Stream)) is ([_, ..] known, [_, ..] others)
            ? [others, known] : null;

    protected ValueTask<Settlement> PushAsync(
        int[] part, bool isInDoubt, RetryPolicy policy, CancellationToken cancel) =>
        port.SettleAsync(entries.Slice(part) with { IsInDoubt = isInDoubt }, policy, cancel);
}
