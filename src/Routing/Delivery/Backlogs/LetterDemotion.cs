using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Turns the labels that <c>cardinality_guard</c> removes into structured metadata when dead letters are
/// resent. With their old labels, they would hit Loki's stream limit again. Each instance serves one resend.</summary>
/// <param name="findGuard">Returns the guard of a destination by its id, or null if it has none.</param>
internal sealed class LetterDemotion(
    ISpool spool, LaneSet lanes, Func<string, CardinalityGuard?> findGuard, SnappyEncoders encoders)
{
    /// <summary>The uncompressed size at which a new fragment is split. A letter can grow, because each line repeats
    /// the demoted labels.</summary>
    private const int FragmentBytesMax = 1 << 20;

    private readonly LabelSets _sets = new();

    /// <summary>Counts the label values in all letters before any is resent, so that all letters lose the same
    /// labels.</summary>
    public async ValueTask CountAsync(IReadOnlyList<long> ids, CancellationToken cancel)
    {
        if (!lanes.ListDestinations().Exists(destination => findGuard(destination) is not null)) return;
        foreach (var id in ids)
        {
            var letter = (await spool.FindDeadLetterAsync(id, cancel))?.Letter;
            var guard = letter is null ? null : FindGuard(letter);
            if (letter is null || guard is null) continue;
            foreach (var stream in LetterLines.Read(letter, _sets).Select(line => line.Labels).Distinct())
                guard.CountResent(stream, letter.Lane.Tenant);
        }
    }

    /// <param name="fragments">Receives new fragments with the letter's relabeled lines.</param>
    /// <returns>Null if no label changes.</returns>
    public RelabeledLetter? Demote(DeadLetter letter, List<Fragment> fragments)
    {
        var guard = FindGuard(letter);
        if (guard is null) return null;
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

        return new RelabeledLetter(key, LetterLines.Count(lines), isAudited);
    }

    /// <summary>Whether Loki certainly does not have the letter's lines. Other letters must keep their labels, because
    /// Loki removes duplicates only within a stream.</summary>
    private static bool IsAbsent(DeadLetter letter) => !letter.IsInDoubt && letter.Reason switch
    {
        DropReason.StreamLimitReached or DropReason.IngestionBlocked => true,
        DropReason.IngesterError => letter.StatusCode == 400,
        _ => false,
    };

    /// <returns>Null if the letter must keep its labels.</returns>
    private CardinalityGuard? FindGuard(DeadLetter letter)
    {
        var guard = IsAbsent(letter) ? findGuard(letter.Lane.Destination) : null;
        return guard?.Options.Action == CardinalityAction.Warn ? null : guard;
    }
}
