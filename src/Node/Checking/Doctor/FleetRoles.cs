using Weir.Node.Cluster.Enrolment;
using Weir.Node.Configuration;
using Weir.Node.RabbitMq;
using Weir.Node.Settings;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Configuration.Doctor;

namespace Weir.Node.Checking.Doctor;

/// <summary>Determines the role of a running node for the checks of its configuration.</summary>
internal sealed class FleetRoles(NodeSettings settings, ConfigurationState state)
{
    // Read at the start: a running node keeps its role, whatever happens to the file.
    private readonly bool _isWriter = !settings.IsHost && Membership.Read(settings.StoragePath) is { IsWriter: true };

    public FleetRole GetRole()
    {
        if (settings.IsHost) return FleetRole.Host;
        if (_isWriter) return FleetRole.Writer;
        var block = state.InForce?.Plans?.FirstOrDefault(plan => plan.Name == "cluster")?.Evaluate(_ => null).Options;
        if (settings.Cluster.Apply(block as ClusterBlockOptions, out _) is not { } broker) return FleetRole.None;
        return broker.Roles.Contains(NodeSelf.Writer) ? FleetRole.Host | FleetRole.Writer : FleetRole.Host;
    }
}
