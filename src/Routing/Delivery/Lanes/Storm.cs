using Weir.Protocol.Batches;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The heavy streams of one service, and their backlog in side lanes.</summary>
/// <param name="Source">The source component that reads the streams.</param>
/// <param name="Others">Known streams of the tenant that a remedy must not select.</param>
/// <param name="BacklogBytes">The compressed size of the backlog. The rate is in compressed bytes too.</param>
internal sealed record Storm(
    string Service, string Source, IReadOnlyList<LabelSet> Streams, IReadOnlyList<LabelSet> Others, long BacklogBytes,
    double BytesPerSecond)
{
    /// <summary>Whether the service writes far more than before, or more than a working endpoint accepts. Otherwise the
    /// backlog comes from an outage or from reading old lines, and no storm is reported.</summary>
    public bool IsRise { get; init; }

    public double InputBytesPerSecond { get; init; }

    /// <summary>The estimated time until all side lanes of the lane have caught up. It is set only for the largest
    /// service, and is 0 if unknown.</summary>
    public long SecondsLeft { get; init; }
}
