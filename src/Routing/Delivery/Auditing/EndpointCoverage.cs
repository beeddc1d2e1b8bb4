using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>A <c>tenant_id</c> that an endpoint had until a time, in Unix milliseconds.</summary>
internal readonly record struct FormerTenant(string Id, long UntilMs);

/// <summary>Tells which lines of a lane are known to have been sent to an endpoint.</summary>
/// <param name="RecordedSinceMs">When the auditing node began to record its endpoints.</param>
/// <param name="ChangedAtMs">When the endpoint began to receive the lane; 0 if it always has.</param>
internal sealed record EndpointCoverage(
    long RecordedSinceMs, long ChangedAtMs, IReadOnlyList<FormerTenant> FormerTenants)
{
    private const long HourMs = 3_600_000;

    /// <summary>How far apart the nodes of a new fleet may start. If a node joined at most this long before
    /// <see cref="RecordedSinceMs"/>, the audit assumes that no earlier writer delivered its lines to another
    /// endpoint.</summary>
    public long StartSpreadMs { get; init; }

    /// <summary>Whether each writer reaches a different server at the endpoint's address, so that each server has only
    /// some of the lines.</summary>
    public bool IsPerWriter { get; init; }

    /// <summary>Names the server that the endpoint replaced at <see cref="ChangedAtMs"/>; null if there was none.
    /// </summary>
    public string? MovedFrom { get; init; }

    /// <summary>Whether this is a loopback or wildcard address, at which every machine reaches itself.</summary>
    /// <param name="host">As <see cref="Lanes.EndpointSettings.Host"/>.</param>
    public static bool IsLoopback(string host) => Uri.TryCreate($"http://{host}", UriKind.Absolute, out var url)
        && (url.IsLoopback || url.Host is "0.0.0.0" or "[::]");

    /// <summary>The tenants under which lines of an hour may be stored, apart from the current one.</summary>
    public IEnumerable<string> GetFormerTenants(int hour) =>
        FormerTenants.Where(one => hour * HourMs <= one.UntilMs).Select(one => one.Id).Distinct();

    /// <summary>Why the lines that a node counted in an hour may have been delivered elsewhere.</summary>
    /// <returns>Null if all these lines were sent to this endpoint.</returns>
    public string? FindDoubt(StreamCounts node, int hour)
    {
        if (IsBefore(ChangedAtMs) && MovedFrom is not null)
            return $"delivery moved from {MovedFrom} to this endpoint at {Show(ChangedAtMs)}";
        if (IsBefore(ChangedAtMs)) return $"this endpoint has received these streams only since {Show(ChangedAtMs)}";
        if (node.HasEarlierLines && IsBefore(node.TopologySinceMs))
            return "a node read them before it joined this cluster, left one, or began to record its endpoints";
        return node.TopologySinceMs + StartSpreadMs < RecordedSinceMs && IsBefore(RecordedSinceMs)
            ? $"this node has recorded its endpoints only since {Show(RecordedSinceMs)} (another writer may know more)"
            : null;

        // Counts are hourly, so the hour of a change counts as before it.
        bool IsBefore(long ms) => ms > 0 && hour * HourMs <= ms;

        static string Show(long ms) => $"{DateTimeOffset.FromUnixTimeMilliseconds(ms):u}";
    }
}
