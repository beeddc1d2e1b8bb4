using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Text;
using ReportedLane = Weir.Protocol.Cluster.LaneState;

namespace Weir.Routing.Cluster.Overview;

/// <summary>One tenant at one endpoint, summed over all nodes.</summary>
/// <param name="Tenant">The tenant as it is sent to the endpoint; "" for none.</param>
/// <param name="State">The worst state of its lanes; <c>held</c> or <c>skipped</c> without a tenant entry; and
/// <c>unknown</c> for a tenant that has only a limit.</param>
/// <param name="BytesPerSecond">Compressed bytes, like the backlog.</param>
/// <param name="LimitBytesPerSecond">The rate limit before compression. 0 if there is no limit; null if this node does
/// not have the endpoint.</param>
/// <param name="Credentials">Where the credentials are configured. Never their value.</param>
internal sealed record TenantRow(
    string Tenant, string Destination, string Endpoint, string State, double BytesPerSecond, long BacklogBytes,
    long? LimitBytesPerSecond, string Credentials, string LastError);

/// <summary>Joins the lanes of all nodes with the tenants that this node has configured.</summary>
/// <param name="destinations">The destinations that this node pushes to.</param>
/// <param name="decided">The limits that operators have set, by tenant.</param>
internal sealed class TenantReport(
    IReadOnlyDictionary<string, DestinationSettings> destinations, Dictionary<string, TenantLimits> decided)
{
    /// <summary>The state of a tenant that has only a limit: no endpoint configures it, and it has no lane.</summary>
    public const string UnknownState = "unknown";

    /// <summary>Lane states from best to worst. All unlisted states are worse.</summary>
    private static readonly LaneState?[] States =
        [LaneState.Idle, LaneState.Sending, LaneState.Draining, LaneState.Throttled, LaneState.Retrying];

    public IReadOnlyList<TenantRow> Create(IEnumerable<ReportedLane> lanes)
    {
        var reported = lanes.ToLookup(GetKey);
        var configured =
            from destination in destinations
            from endpoint in destination.Value.Endpoints
            from tenant in endpoint.Tenants?.Current.Entries.Keys ?? []
            select new Key(tenant, destination.Key, endpoint.Name);
        var rows = reported.Select(same => same.Key).Union(configured).Select(key => CreateRow(key, [.. reported[key]]))
            .Where(row => row.BacklogBytes > 0 || row is not ({ State: "skipped" } or { Endpoint: ['@', ..] }))
            .ToList();
        var unknown = decided.Keys.Except(rows.Select(row => row.Tenant))
            .Select(tenant => new TenantRow(tenant, "", "", UnknownState, 0, 0, decided[tenant].RateBytes, "", ""));
        return
        [
            .. rows.Concat(unknown).OrderBy(row => row.Tenant, StringComparer.Ordinal)
                .ThenBy(row => row.Destination, StringComparer.Ordinal)
                .ThenBy(row => row.Endpoint, StringComparer.Ordinal),
        ];
    }

    private Key GetKey(ReportedLane lane)
    {
        var destination = lane.PushedTo.Length > 0 ? lane.PushedTo : lane.Destination;
        return destinations.GetValueOrDefault(destination)?.EndpointOf(lane.Endpoint) is { } endpoint
            ? new Key(endpoint.ResolveTenant(lane.Tenant), destination, endpoint.Name)
            : new Key(lane.PushedAs, destination, lane.Endpoint);
    }

    private TenantRow CreateRow(Key key, ReportedLane[] lanes)
    {
        var endpoint = destinations.GetValueOrDefault(key.Destination)?.EndpointOf(key.Endpoint);
        var worst = lanes.Select(lane => lane.State).MaxBy(one => (uint)Array.IndexOf(States, LaneStates.Parse(one)))
            ?? LaneStates.GetName(LaneState.Idle);
        var (state, credentials) = endpoint?.GetRule(key.Tenant) switch
        {
            TenantRule.Send => (worst, endpoint.Tenants?.Find(key.Tenant)?.Credentials ?? "endpoint"),
            TenantRule.Hold => ("held", "none"),
            TenantRule.Skip => ("skipped", "none"),
            _ => (worst, destinations.ContainsKey(key.Destination) ? "" : "on the writers"),
        };
        // A host is told only that its lane fails. The writer's lane has the cause.
        var error = lanes.Where(lane => lane.LastError.Length > 0)
            .MinBy(lane => LaneErrors.IsWithheld(ClusterView.ReadFault(lane)))?.LastError;
        var rate = lanes.Sum(lane => lane.BytesPerSecond);
        var limits = decided.GetValueOrDefault(key.Tenant) ?? endpoint?.GetLimits(key.Tenant);
        return new TenantRow(
            key.Tenant, key.Destination, DisplayUrl.ShowEndpoint(key.Endpoint), state,
            double.IsFinite(rate) ? Math.Round(rate, 1) : 0,
            (long)lanes.Sum(lane => (double)lane.BacklogBytes),
            endpoint is null ? null : limits?.RateBytes ?? 0,
            credentials, error ?? "");
    }

    private sealed record Key(string Tenant, string Destination, string Endpoint);
}
