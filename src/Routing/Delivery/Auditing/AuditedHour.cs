using Weir.Routing.Delivery.Writers.Backends.Loki.Lookups;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>One hour of one stream in an audit. Immutable.</summary>
/// <param name="Absent">Matchers that leave out the known streams that have a label more.</param>
internal sealed record AuditedHour(HourKey Key, DoubtfulStream Names, string Absent, SentHour Sent)
{
    /// <summary>Of the last look; null if the endpoint has not answered.</summary>
    public HourObservation? Observation { get; init; }

    /// <summary>Null if the hour was not compared.</summary>
    public HourVerdict? Verdict => Observation is null ? null : AuditRules.Judge(Sent, Observation);

    public string Narrow(string selector) => selector.Insert(selector.Length - 1, Absent);
}
