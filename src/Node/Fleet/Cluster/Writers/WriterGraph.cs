using Akka;
using Akka.Streams.Dsl;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The stream of one slot, from the offers that hosts announce to the endpoint.</summary>
/// <remarks>While all pushes are in flight and the next batch is full, nothing is fetched, and the bytes stay in the
/// hosts' spools.</remarks>
internal static class WriterGraph
{
    /// <returns>The batches whose offers all have their outcome. Each offer's call sends the outcome to its host as
    /// soon as it is known. The stream ends when the slot is closed.</returns>
    public static Source<IReadOnlyList<Offer>, NotUsed> Create(Slot slot) =>
        ChannelSource.FromReader(slot.Announcements)
            .SelectOnDemand(
                announced => announced.FetchAsync(), slot.GetFetchCost, slot.FetchCostMax, WriterLimits.SlowFetchAfter)
            .Select(slot.Check)
            .Via(new OfferBatches<Offer>(
                offer => offer.RequestBytes, slot.BatchBytes, WriterLimits.OffersMax, WriterLimits.PushGap))
            .SelectAsyncUnordered(WriterLimits.PushesMax, batch => slot.PushAsync(batch));
}
