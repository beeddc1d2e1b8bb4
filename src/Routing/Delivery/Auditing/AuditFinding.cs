using System.Text.Json.Serialization;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>One stream and hour in which the lines at an endpoint differ from the lines that were sent to it.</summary>
/// <param name="Labels">The stream's labels, in Loki's format.</param>
/// <param name="Hour">The start of the hour.</param>
/// <param name="Sent">The number of lines, as counted when they were stored in the spool.</param>
/// <param name="Lacking">Lines that the endpoint does not have.</param>
/// <param name="Doubled">The number of duplicate lines at the endpoint.</param>
public sealed record AuditFinding(
    string Destination, string Endpoint, string Tenant, string Labels, DateTimeOffset Hour, long Sent, long Lacking,
    long Doubled)
{
    /// <summary>The endpoint's name as the status shows it; null unless another endpoint has the same host.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? EndpointName { get; init; }

    /// <summary>The names of the destination's other endpoints. Their dead letters do not explain the lines that are
    /// missing at this endpoint.</summary>
    internal IReadOnlyList<string> OtherEndpoints { get; init; } = [];

    /// <inheritdoc cref="AuditedHour.Keys"/>
    internal IReadOnlyList<HourKey> Keys { get; init; } = [];

    /// <summary>The lacking lines may be stored under a former tenant, which could not be read.</summary>
    internal bool IsFormerTenantUnread { get; init; }

    /// <summary>The lacking lines may be stored, but invisible to queries until this time.</summary>
    internal DateTimeOffset? HiddenUntil { get; init; }
}

/// <summary>The result of auditing the streams of one tenant at one endpoint.</summary>
/// <param name="Lines">The number of lines that were compared.</param>
/// <param name="Problem">Why some lines could not be compared; empty if all were. It never contains a secret.</param>
public sealed record AuditResult(IReadOnlyList<AuditFinding> Findings, long Lines, string Problem)
{
    /// <summary>Lines that were not compared, because the audit's time ran out.</summary>
    internal long OverdueLines { get; init; }

    /// <summary>Lines whose count matched, and whose timestamps were not compared.</summary>
    internal long CountedLines { get; init; }

    /// <summary>Lines that were not compared, because they cannot be distinguished from lines that were read
    /// later.</summary>
    internal long OpenLines { get; init; }

    /// <summary>Lines that were not compared, because departed hosts seem to have sent to the same streams.</summary>
    internal long SharedLines { get; init; }

    internal IReadOnlyList<AuditedHour> Hours { get; init; } = [];
}
