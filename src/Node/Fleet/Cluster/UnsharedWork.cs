using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Reports the clustered components of a standalone node that was started with Alloy's
/// <c>--cluster.enabled</c>. Its operator expects replicas to share the targets, which only a fleet does.</summary>
internal static class UnsharedWork
{
    public static Fault Fault => NodeFaults.UnsharedWork.Create();

    /// <returns>The components, with the healthy clustered ones marked as degraded.</returns>
    public static IEnumerable<ComponentState> Mark(IEnumerable<ComponentState> components) => components.Select(one =>
        one.Options is IClusteredOptions { IsClustered: true }
        && one.Health.State is HealthState.Healthy or HealthState.Unknown
            ? one with { Health = one.Health.Add([Fault], one.Health.Since) } : one);
}
