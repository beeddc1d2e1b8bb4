using Weir.Node.Cluster.Enrolment;
using Weir.Node.Configuration;
using Weir.Node.Settings;
using Weir.Node.Wiring;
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
        var broker = new BrokerWiring(settings.Cluster, state.InForce);
        if (!broker.IsConfigured) return FleetRole.None;
        return broker.IsWriter ? FleetRole.Host | FleetRole.Writer : FleetRole.Host;
    }
}
