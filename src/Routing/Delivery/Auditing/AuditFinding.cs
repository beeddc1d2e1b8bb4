using System.Text.Json.Serialization;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>A stream and an hour of which an endpoint has not what it was sent.</summary>
/// <param name="Labels">As Loki writes them.</param>
/// <param name="Hour">Its beginning.</param>
/// <param name="Sent">Lines, as they were counted when they were stored.</param>
/// <param name="Lacking">Lines that the endpoint does not have.</param>
/// <param name="Doubled">Lines that it has once more than it should.</param>
public sealed record AuditFinding(
    string Destination, string Endpoint, string Tenant, string Labels, DateTimeOffset Hour, long Sent, long Lacking,
    long Doubled)
{
    /// <summary>The endpoint's name as the status shows it; null unless another endpoint has the same host.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? EndpointName { get; init; }

    /// <summary>The names of the destination's other endpoints, whose dead letters do not explain the lacking lines.
    /// </summary>
    internal IReadOnlyList<string> OtherEndpoints { get; init; } = [];

    /// <inheritdoc cref="AuditedHour.Keys"/>
    internal IReadOnlyList<HourKey> Keys { get; init; } = [];

    /// <summary>The lacking lines may be stored under a former tenant, which could not be read.</summary>
    internal bool IsFormerTenantUnread { get; init; }

    /// <summary>The lacking lines may be stored, but invisible to queries until this time.</summary>
    internal DateTimeOffset? HiddenUntil { get; init; }
}

/// <summary>What came of asking one endpoint for the streams of a tenant.</summary>
/// <param name="Lines">Those that were compared.</param>
/// <param name="Problem">Why not all could be; "" where they were. Never a secret.</param>
public sealed record AuditResult(IReadOnlyList<AuditFinding> Findings, long Lines, string Problem)
{
    /// <summary>Lines that were not compared, because the audit's time ran out.</summary>
    internal long OverdueLines { get; init; }

    /// <summary>Lines that have passed by their count, without a comparison of their timestamps.</summary>
    internal long CountedLines { get; init; }

    /// <summary>Lines that were not compared, because they cannot be told from those that were read later.</summary>
    internal long OpenLines { get; init; }

    /// <summary>Lines that were not compared, because departed hosts seem to have sent to the same streams.</summary>
    internal long SharedLines { get; init; }

    internal IReadOnlyList<AuditedHour> Hours { get; init; } = [];
}
