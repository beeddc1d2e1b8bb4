using Weir.Routing.Delivery.Builders;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The limits on a tenant's pushes to an endpoint, across all nodes.</summary>
/// <param name="RateBytes">Bytes of lines per second; 0 for no limit.</param>
/// <param name="BurstBytes">Bytes that may be sent at once after a pause.</param>
/// <param name="InFlightBytes">Bytes of lines in unanswered pushes; 0 for no limit. One push is always
/// admitted.</param>
public sealed record TenantLimits(long RateBytes, long BurstBytes, long InFlightBytes);

/// <summary>Holds the gates that enforce the tenant limits on lanes. Thread-safe.</summary>
public sealed class TenantGates
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Destination, string Endpoint, string Tenant), TenantGate> _gates = [];
    private readonly Dictionary<string, TenantLimits> _decided = new(StringComparer.Ordinal);
    private readonly TimeProvider _time;
    private readonly Func<string, string, string, int> _countServing;

    /// <param name="countServing">Counts the live writers that have work for a destination, endpoint and tenant. They
    /// share a limit equally. A result below 1 counts as 1.</param>
    public TenantGates(TimeProvider time, Func<string, string, string, int> countServing)
    {
        _time = time;
        _countServing = countServing;
        Lanes = new TenantLanes(Forget);
    }

    /// <summary>Creates the gates of a standalone node, which shares its limits with no other writer.</summary>
    public TenantGates(TimeProvider time)
        : this(time, (_, _, _) => 1)
    {
    }

    /// <summary>The lanes that use these gates. A tenant's gates are removed with its last lane.</summary>
    internal TenantLanes Lanes { get; }

    /// <summary>The gate of a lane; lanes of one endpoint and tenant share their limits.</summary>
    internal IPushGate Of(LaneKey lane, EndpointSettings endpoint)
    {
        var gate = GateOf((lane.Destination, lane.Endpoint, lane.Tenant));
        lock (_gate)
        {
            gate.PushedAs = endpoint.ResolveTenant(lane.Tenant);
            gate.Decided = _decided.GetValueOrDefault(gate.PushedAs);
            (gate.Endpoint, gate.LaneId) = (endpoint, LanePauses.IdOf(lane));
        }

        return new LaneGate(gate, isSide: lane.Side > 0);
    }

    /// <summary>Sets an operator's limit for a tenant, which applies at each endpoint and overrides the configured
    /// limits.</summary>
    /// <param name="limits">Null restores the configured limits.</param>
    internal void Decide(string tenant, TenantLimits? limits)
    {
        lock (_gate)
        {
            if (limits is null) _decided.Remove(tenant);
            else _decided[tenant] = limits;
            foreach (var gate in _gates.Values.Where(gate => gate.PushedAs == tenant)) gate.Decided = limits;
        }
    }

    internal Dictionary<string, TenantLimits> ListDecided()
    {
        lock (_gate) return new(_decided);
    }

    /// <summary>Forgets the gates of an endpoint that has no writer any more.</summary>
    internal void Remove(string destination, string endpoint)
    {
        lock (_gate)
        {
            foreach (var key in _gates.Keys)
                if (key.Destination == destination && key.Endpoint == endpoint) _gates.Remove(key);
        }
    }

    private void Forget(IReadOnlySet<(string Destination, string Tenant)> gone)
    {
        lock (_gate)
        {
            foreach (var key in _gates.Keys)
                if (gone.Contains((key.Destination, key.Tenant))) _gates.Remove(key);
        }
    }

    private TenantGate GateOf((string Destination, string Endpoint, string Tenant) key)
    {
        lock (_gate)
        {
            if (!_gates.TryGetValue(key, out var gate))
            {
                _gates[key] = gate = new TenantGate(
                    _time, () => _countServing(key.Destination, key.Endpoint, key.Tenant));
            }

            return gate;
        }
    }
}
