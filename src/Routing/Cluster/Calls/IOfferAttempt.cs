namespace Weir.Routing.Cluster.Calls;

/// <summary>One attempt of a host to deliver an offer to a writer. The methods are the steps of the attempt, and each
/// is called once, in the order in which they are declared. If the writer ends the offer early or the call fails, the
/// remaining steps do nothing, except for <see cref="Acknowledge"/>.</summary>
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
