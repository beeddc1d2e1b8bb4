namespace Weir.Routing.Delivery.Auditing;

/// <summary>One hour of one stream in an audit. Immutable.</summary>
/// <param name="Keys">The keys of the sent streams that Loki can store as this one stream. The first has the fewest
/// labels.</param>
internal sealed record AuditedHour(IReadOnlyList<HourKey> Keys, AuditedStream Stream, SentHour Sent)
{
    public HourKey Key => Keys[0];

    /// <summary>The result of the latest round of queries; null if the endpoint has not answered.</summary>
    public HourObservation? Observation { get; init; }

    /// <summary>Null if the hour was not compared.</summary>
    public HourVerdict? Verdict => Observation is null ? null : AuditRules.Judge(Sent, Observation);
}
