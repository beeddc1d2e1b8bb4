using Weir.Protocol.Batches;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The heavy streams of one service, and their backlog in side lanes.</summary>
/// <param name="Source">The component that reads them.</param>
/// <param name="Others">Known streams of the tenant that a remedy must not select.</param>
/// <param name="BacklogBytes">Compressed, like the rate.</param>
internal sealed record Storm(
    string Service, string Source, IReadOnlyList<LabelSet> Streams, IReadOnlyList<LabelSet> Others, long BacklogBytes,
    double BytesPerSecond)
{
    /// <summary>The service writes far more than before, or than a working endpoint accepts. Otherwise, an outage or a
    /// first read has caused the backlog, and users are not told of a storm.</summary>
    public bool IsRise { get; init; }

    public double InputBytesPerSecond { get; init; }

    /// <summary>Until all side lanes of the lane have caught up. Only the largest service has it; 0: unknown.</summary>
    public long SecondsLeft { get; init; }
}
