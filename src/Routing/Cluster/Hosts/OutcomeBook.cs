using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>Records the outcome of offered fragments in the spool, including dead letters, and in the metrics and the
/// log.</summary>
internal sealed class OutcomeBook(ILaneQueue lane, PushingContext context)
{
    private readonly Metric _entries = context.Events.Metrics.Counter(
        "weir_fleet_finished_entries_total", "Entries of this node whose outcome a writer has reported.",
            "component_id")
        .With(lane.Key.Destination);

    private readonly Metric _bytes = context.Events.Metrics.Counter(
        "weir_fleet_finished_bytes_total", "Compressed bytes of these entries.", "component_id")
        .With(lane.Key.Destination);

    /// <summary>Bytes that count against <see cref="OfferLimits.BytesMax"/>.</summary>
    public static int SizeOf(Fragment fragment) => Math.Max(fragment.Body.Length, fragment.Facts.UncompressedLength);

    /// <summary>Acknowledges the first fragments, and removes them from the list.</summary>
    /// <returns>The compressed size of these fragments.</returns>
    public int Finish(List<Fragment> inFlight, int count, Outcome outcome)
    {
        var finished = inFlight[..count];
        var (entries, bytes) = (finished.Sum(one => (long)one.Facts.Entries), finished.Sum(one => one.Body.Length));
        List<DeadLetter> letters =
        [
            .. outcome.Letters.Where(one => (uint)one.Fragment < count)
                .Select(one => LetterOf(one, finished[one.Fragment])),
        ];
        var unverified = finished.Zip(outcome.Unverified, (fragment, lines) =>
            new UnverifiedLines(fragment.Account, lines) { AcceptedBy = outcome.AcceptedBy });
        lane.Acknowledge(
            finished, letters, one => outcome.Finished[finished.IndexOf(one)] is { Length: > 0 } word ? word : null,
            [.. unverified]);
        inFlight.RemoveRange(0, count);
        _entries.Add(entries);
        _bytes.Add((long)bytes);
        if (letters.Count == 0) context.Events.Delivered();
        return bytes;
    }

    /// <summary>Dead-letters the first fragment if no writer could accept it, because it is damaged or too large, or
    /// its tenant is invalid.</summary>
    public bool TryRefuseFirst(List<Fragment> inFlight)
    {
        var first = inFlight[0];
        var (reason, detail) = !PushBody.IsWhole(first) ? (DropReason.Damaged, $"fragment {first.Id} is damaged")
            : SizeOf(first) > OfferLimits.BytesMax
                ? (DropReason.LineTooLong, $"a writer accepts fragments of at most {OfferLimits.BytesMax} bytes")
            : lane.Key.Tenant.Length > OfferLimits.NameLengthMax
                ? (DropReason.TenantTooLong, $"the tenant's name has more than {OfferLimits.NameLengthMax} characters")
            : !TenantChoice.IsSendable(lane.Key.Tenant)
                ? (DropReason.TenantRefused, TenantIds.DescribeRejection(lane.Key.Tenant))
            : ("", "");
        if (reason.Length == 0) return false;
        context.LaneEvents.EntriesDropped(
            lane.Key.Destination, lane.Key.Endpoint, lane.Key.Tenant, reason, first.Facts.Entries,
            first.Facts.LineBytes);
        lane.Acknowledge([first], [LetterOf(new OfferedLetter { Reason = reason, Detail = detail }, first)]);
        inFlight.RemoveAt(0);
        return true;
    }

    private DeadLetter LetterOf(OfferedLetter refused, Fragment fragment)
    {
        var (facts, body) = refused.Body.IsEmpty
            ? (fragment.Facts, fragment.Body.ToArray()) : (refused.Contents.ToFacts(), refused.Body.Memory);
        context.Refusals.Add(lane.Key, refused.Reason, refused.Status, refused.Detail, facts.Entries);
        var why = new Rejection(refused.Reason, refused.Status, refused.Detail);
        var letter = new DeadLetter(
            lane.Key, facts, body, refused.Reason, refused.Status, refused.Detail, context.Time.GetUtcNow())
        {
            Account = fragment.Account,
            IsInDoubt = why.KeepsDoubt && !refused.IsAbsent,
        };
        lane.Refusals.Add(letter);
        return letter;
    }
}
