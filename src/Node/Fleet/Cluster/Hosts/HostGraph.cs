using Akka;
using Akka.Streams.Dsl;
using Weir.Routing.Cluster.Calls;

namespace Weir.Node.Fleet.Cluster.Hosts;

/// <summary>The Akka stream that moves the fragments of one lane from the host's spool to a writer.</summary>
/// <remarks>No stage prefetches, and the sink requests one element at a time. A lane therefore has one offer in flight,
/// and the spool is read again only after that offer is acknowledged. The native build needs the graph to be fused, and
/// its elements to be reference types.</remarks>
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
