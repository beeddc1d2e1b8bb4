namespace Weir.Routing.Cluster.Calls;

/// <summary>One attempt of a host to deliver an offer: the element of the host's stream, which calls each step once
/// and in this order. When the writer ends the offer early or the call fails, only the last step has work left.
/// </summary>
internal interface IOfferAttempt
{
    /// <summary>Announces the fragments, and waits until the writer demands their bytes.</summary>
    Task<IOfferAttempt> OfferAsync();

    Task<IOfferAttempt> UploadAsync();

    /// <summary>Answers heartbeats until the writer sends the outcome.</summary>
    Task<IOfferAttempt> AwaitOutcomeAsync();

    /// <summary>Acknowledges the finished fragments in the spool. The next attempt offers the others again.</summary>
    void Acknowledge();
}
