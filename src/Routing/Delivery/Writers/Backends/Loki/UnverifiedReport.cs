using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Delivery.Writers.Sending;

namespace Weir.Routing.Delivery.Writers.Backends.Loki;

/// <summary>Tells the status and the metrics of lines that Loki has accepted without proof.</summary>
internal static class UnverifiedReport
{
    /// <param name="origins">At least one. Only the fragment of the first is decoded, to name streams.</param>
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
