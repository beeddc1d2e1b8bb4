using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Resends dead letters, and turns the labels that <c>cardinality_guard</c> removes into structured metadata.
/// With their old labels, the letters would hit Loki's stream limit again. Each instance serves one resend.</summary>
/// <param name="findGuard">Returns the guard of a destination by its id, or null if it has none.</param>
internal sealed class LetterDemotion(
    ISpool spool, LaneSet lanes, Func<string, CardinalityGuard?> findGuard, SnappyEncoders encoders)
{
    /// <summary>The uncompressed size at which a new fragment is split. A letter can grow, because each line repeats
    /// the demoted labels.</summary>
    private const int FragmentBytesMax = 1 << 20;

    /// <summary>A transaction is committed once it has this many compressed bytes.</summary>
    private const int CommitBytes = 4 << 20;

    private readonly LabelSets _sets = new();
    private readonly List<long> _ids = [];

    /// <summary>Counts the label values in all letters before any is resent, so that all letters lose the same
    /// labels.</summary>
    public async ValueTask CountAsync(IReadOnlyList<long> ids, CancellationToken cancel)
    {
        foreach (var id in ids.Distinct())
        {
            if (await FindAsync(id, cancel) is not var (letter, guard)) continue;
            _ids.Add(id);
            foreach (var stream in LetterLines.Read(letter, _sets).Select(line => line.Labels).Distinct())
                guard.CountResent(stream, letter.Lane.Tenant);
        }
    }

    /// <summary>Turns the counted letters that lose a label into fragments. Call it between two commits.</summary>
    /// <returns>The number of letters that were resent.</returns>
    /// <exception cref="IOException">The disk failed or has no room.</exception>
    public async ValueTask<int> ResendAsync(CancellationToken cancel)
    {
        var resent = 0;
        var fragments = new List<Fragment>();
        var letters = new List<RelabeledLetter>();
        foreach (var id in _ids)
        {
            var found = await FindAsync(id, cancel);
            var relabeled = found is null ? null : Demote(id, found, fragments);
            if (relabeled is not null) letters.Add(relabeled);
            var isDue = id == _ids[^1] || fragments.Sum(fragment => fragment.Body.Length) >= CommitBytes;
            if (!isDue || letters.Count == 0) continue;

            await spool.CommitAsync(new SpoolTransaction { Fragments = fragments, Relabeled = letters }, cancel);
            resent += letters.Count;
            fragments = [];
            letters = [];
        }

        return resent;
    }

    /// <summary>Whether Loki certainly does not have the letter's lines. Other letters must keep their labels, because
    /// Loki removes duplicates only within a stream.</summary>
    private static bool IsAbsent(DeadLetter letter) => letter.Reason switch
    {
        DropReason.StreamLimitReached or DropReason.IngestionBlocked => true,
        DropReason.IngesterError => letter.StatusCode == 400,
        _ => false,
    };

    /// <returns>Null if the letter no longer exists, or must keep its labels.</returns>
    private async ValueTask<GuardedLetter?> FindAsync(long id, CancellationToken cancel)
    {
        var found = await spool.ListDeadLettersAsync(id - 1, 1, cancel);
        if (found is not [var stored] || stored.Id != id || !IsAbsent(stored.Letter)) return null;
        var guard = findGuard(stored.Letter.Lane.Destination);
        return guard is null || guard.Options.Action == CardinalityAction.Warn ? null : new(stored.Letter, guard);
    }

    /// <param name="fragments">Receives new fragments with the letter's relabeled lines.</param>
    /// <returns>Null if no label changes.</returns>
    private RelabeledLetter? Demote(long id, GuardedLetter guarded, List<Fragment> fragments)
    {
        var (letter, guard) = guarded;
        var lane = letter.Lane;
        var lines = LetterLines.Read(letter, _sets);
        var streams = lines.Select(line => line.Labels).Distinct()
            .ToDictionary(labels => labels, labels => guard.DemoteResent(labels, lane.Tenant, _sets));
        if (streams.Values.All(stream => stream.Metadata.Length == 0)) return null;

        // Keep the lines in the audit counts only if no other endpoint gets this tenant. All endpoints share one count,
        // and the others may have these lines with their old labels.
        var isAudited = lanes.GetRoutes(lane.Destination)
            .All(route => route.Name == lane.Endpoint || route.GetRule(lane.Tenant) == TenantRule.Skip);
        var key = new FragmentKey(lane.Destination, lane.Tenant, lane.Partition);
        var part = new List<LetterLine>();
        var bytes = 0;
        foreach (var (index, line) in lines.OrderBy(line => line.Timestamp).Index())
        {
            var (labels, metadata) = streams[line.Labels];
            part.Add(line with { Labels = labels, Metadata = [.. line.Metadata, .. metadata] });
            bytes += line.Text.Length + part[^1].Metadata.Length;
            if (bytes < FragmentBytesMax && index < lines.Count - 1) continue;

            var request = LetterLines.Write(part).Span;
            var body = encoders.CompressToArray(request);
            fragments.Add(new Fragment(key, [lane.Endpoint], PushBody.FactsOf(request), body)
            {
                Account = letter.Account, Streams = isAudited ? LetterLines.Count(part) : [],
            });
            part.Clear();
            bytes = 0;
        }

        return new RelabeledLetter(id, key, LetterLines.Count(lines), isAudited);
    }

    private sealed record GuardedLetter(DeadLetter Letter, CardinalityGuard Guard);
}
