using Akka;
using Akka.Streams.Dsl;
using Weir.Routing.Cluster.Calls;

namespace Weir.Node.Cluster.Hosts;

/// <summary>The stream of one lane, from the host's spool to a writer.</summary>
/// <remarks>No stage prefetches, so the sink's demand for one element is the lane's one offer in flight: the spool is
/// read again only after the acknowledgement. The native build needs the graph fused, with reference types as
/// elements.</remarks>
internal static class HostGraph
{
    /// <returns>The acknowledged attempts. The stream ends only when a step throws or is cancelled.</returns>
    public static Source<IOfferAttempt, NotUsed> Create(Func<Task<IOfferAttempt>> readSpoolAsync) =>
        Source.Repeat(NotUsed.Instance)
            .SelectOnDemand(_ => readSpoolAsync())
            .SelectOnDemand(attempt => attempt.OfferAsync())
            .SelectOnDemand(attempt => attempt.UploadAsync())
            .SelectOnDemand(attempt => attempt.AwaitOutcomeAsync())
            .Select(Acknowledge);

    private static IOfferAttempt Acknowledge(IOfferAttempt attempt)
    {
        attempt.Acknowledge();
        return attempt;
    }
}
