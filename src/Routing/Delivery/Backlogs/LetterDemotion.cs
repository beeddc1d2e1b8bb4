using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Resends dead letters with the labels that <c>cardinality_guard</c> removes as structured metadata. With
/// their old labels, they would fill Loki's stream limit again. One instance serves one resend.</summary>
/// <param name="findGuard">By the id of a destination.</param>
internal sealed class LetterDemotion(
    ISpool spool, LaneSet lanes, Func<string, CardinalityGuard?> findGuard, SnappyEncoders encoders)
{
    /// <summary>Uncompressed bytes of a new fragment, because each line repeats its demoted labels.</summary>
    private const int FragmentBytesMax = 1 << 20;

    /// <summary>Compressed bytes from which a transaction is committed.</summary>
    private const int CommitBytes = 4 << 20;

    private readonly LabelSets _sets = new();
    private readonly List<long> _ids = [];

    /// <summary>Counts the values in all letters first, so that the first ones lose the same labels as the last.
    /// </summary>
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
    /// <returns>The number of those letters.</returns>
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

    /// <summary>Loki removes duplicates only within a stream, so lines that it may have keep their labels.</summary>
    private static bool IsAbsent(DeadLetter letter) => letter.Reason switch
    {
        DropReason.StreamLimitReached or DropReason.IngestionBlocked => true,
        DropReason.IngesterError => letter.StatusCode == 400,
        _ => false,
    };

    /// <returns>Null if the letter is gone, or has to stay as it is.</returns>
    private async ValueTask<GuardedLetter?> FindAsync(long id, CancellationToken cancel)
    {
        var found = await spool.ListDeadLettersAsync(id - 1, 1, cancel);
        if (found is not [var stored] || stored.Id != id || !IsAbsent(stored.Letter)) return null;
        var guard = findGuard(stored.Letter.Lane.Destination);
        return guard is null || guard.Options.Action == CardinalityAction.Warn ? null : new(stored.Letter, guard);
    }

    /// <param name="fragments">Gets the letter's lines with their new labels.</param>
    /// <returns>Null if no label changes.</returns>
    private RelabeledLetter? Demote(long id, GuardedLetter guarded, List<Fragment> fragments)
    {
        var (letter, guard) = guarded;
        var lane = letter.Lane;
        var lines = LetterLines.Read(letter, _sets);
        var streams = lines.Select(line => line.Labels).Distinct()
            .ToDictionary(labels => labels, labels => guard.DemoteResent(labels, lane.Tenant, _sets));
        if (streams.Values.All(stream => stream.Metadata.Length == 0)) return null;

        // An audit has one count for all endpoints, and the others can have these lines with their old labels.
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
