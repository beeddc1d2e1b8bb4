using Weir.Node.Application.Settings;
using Weir.Node.Application.Wiring;
using Weir.Node.Deliver.Spool;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Doctor;

namespace Weir.Node.Application.Checking.Doctor;

/// <summary>Determines the role of a node for the checks of its configuration.</summary>
internal sealed class FleetRoles(NodeSettings settings, ConfigurationState state)
{
    // The membership file is read once, because a running node keeps its role even if the file changes.
    private readonly bool _isWriter = !settings.IsHost && Membership.Read(settings.StoragePath) is { IsWriter: true };

    /// <summary>Finds the role of this machine's node without asking it.</summary>
    /// <param name="service">The settings of the systemd service. If null, the usual storage folders are searched, and
    /// only the host role is detected.</param>
    /// <returns>Null if the role is unknown.</returns>
    public static FleetRole? FindLocal(NodeSettings? service)
    {
        if (service is null)
        {
            string[] usual = [StorageFolder.OfService, StorageFolder.Default];
            return usual.Any(storage => ReadRole(storage) == FleetRole.Host) ? FleetRole.Host : null;
        }

        var isDecidedAtStart =
            service.Fleet.HasToken || service.Cluster.Brokers is not null || service.StoragePath.Length == 0;
        if (isDecidedAtStart) return null;
        return service.Fleet.IsStandaloneWithoutToken ? FleetRole.None : ReadRole(service.StoragePath);
    }

    public FleetRole GetRole()
    {
        if (settings.IsHost) return FleetRole.Host;
        if (_isWriter) return FleetRole.Writer;
        var broker = new BrokerWiring(settings.Cluster, state.InForce);
        if (!broker.IsConfigured) return FleetRole.None;
        return broker.IsWriter ? FleetRole.Host | FleetRole.Writer : FleetRole.Host;
    }

    /// <returns>Null if the membership file cannot be read, for example without root.</returns>
    private static FleetRole? ReadRole(string storage)
    {
        try
        {
            return Membership.Read(storage) switch
            {
                null => FleetRole.None,
                { IsWriter: true } => FleetRole.Writer,
                _ => FleetRole.Host,
            };
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
