using System.Globalization;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Cluster;

/// <summary>What is wrong between this node and the others, and what it holds for nobody, as components that are not
/// healthy. Empty while all is well.</summary>
/// <param name="broker">Null: there is none.</param>
/// <param name="hasTwin">Whether another node has this node's id.</param>
/// <param name="lanes">Those of this node and of its shards.</param>
internal sealed class ClusterHealth(
    Func<BrokerStatus>? broker, Func<bool> hasTwin, Func<IEnumerable<LaneStatus>> lanes, TimeProvider time)
{
    /// <summary>Orphaned lanes that are named.</summary>
    private const int OrphansMax = 10;

    /// <summary>A connection that is made again, or made at the start, is no trouble yet.</summary>
    public static readonly TimeSpan GraceMax = TimeSpan.FromSeconds(5);

    public IReadOnlyList<ComponentState> Shown
    {
        get
        {
            List<ComponentState> shown = [];
            if (hasTwin())
            {
                shown.Add(StateOf("cluster.node_id", time.GetUtcNow(),
                    "another node has this node's id: was its storage folder copied? Stop one, remove its "
                    + "spool/node-id, and start it"));
            }

            shown.AddRange(Orphans());
            if (broker?.Invoke() is not { } status) return shown;
            if (status.TroubledSince is { } since && time.GetUtcNow() - since >= GraceMax)
                shown.Add(StateOf("cluster.broker", since, Describe(status, since)));
            if (status.Refusal.Length > 0) shown.Add(StateOf("cluster.shards", time.GetUtcNow(), status.Refusal));
            foreach (var risk in status.Risks) shown.Add(StateOf("cluster.queue", time.GetUtcNow(), risk));
            return shown;
        }
    }

    /// <summary>Nothing is lost, but somebody has to decide.</summary>
    private IEnumerable<ComponentState> Orphans() => lanes()
        .Where(lane => lane is { State: LaneState.Orphaned, BacklogFragments: > 0 })
        .GroupBy(lane => LanePauses.IdOf(lane.Lane)).Take(OrphansMax).Select(lane =>
        {
            var (first, fragments) = (lane.First().Lane, lane.Sum(one => one.BacklogFragments));
            var tenant = first.Tenant.Length > 0 ? $" for tenant {first.Tenant}" : "";
            return StateOf($"lane.{lane.Key}", time.GetUtcNow() - lane.Max(one => one.OldestAge),
                $"the endpoint {first.Endpoint} of {first.Destination} is not configured, but has a backlog of "
                + $"{Amount.Of(fragments, "fragment")}{tenant}: restore it, or run weir lanes move {lane.Key} or weir "
                + $"lanes discard {lane.Key}",
                HealthState.Degraded);
        });

    private static string Describe(BrokerStatus status, DateTimeOffset since)
    {
        var at = since.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        return status.IsConnected
            ? $"the broker has been blocked since {at}: {status.BlockedBy}; nothing is lost, data is buffered"
            : $"no connection to the broker since {at}: {status.LastError}; nothing is lost, data is buffered";
    }

    public static ComponentState StateOf(
        string id, DateTimeOffset since, string message, HealthState state = HealthState.Unhealthy) =>
        new(id, id, new Health(state, message, since), [], null, null, null);
}
