using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Sending;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>Reports lines that Loki has accepted without proof, in the status and the metrics.</summary>
internal static class UnverifiedReport
{
    /// <param name="origins">The unverified lines; must not be empty. Only the first origin's fragment is decoded, to
    /// name streams.</param>
    public static void Add(BackendContext lane, List<EntryOrigin> origins, EntryDecoder decode, bool hasRejections)
    {
        var fragment = origins[0].Fragment;
        var entries = decode([fragment]);
        var streams = origins.Where(origin => origin.Fragment == fragment && origin.First < entries?.Count)
            .Select(origin => entries![origin.First].Stream);
        lane.Writer.Events.DeliveryNotes.AddUnverified(
            lane.Lane.Destination, streams, origins.Min(origin => origin.Fragment.Facts.TimestampMin),
            origins.Max(origin => origin.Fragment.Facts.TimestampMax), lane.Time.GetUtcNow());
        lane.Writer.LookupEvents.EntriesUnverified(lane.Lane.Destination, lane.Endpoint.Host, lane.Tenant,
            origins.Sum(origin => (long)origin.Entries), hasRejections);
    }
}
