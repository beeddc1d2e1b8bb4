using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Operate.Monitoring;

/// <summary>Registers the probes, metrics, reload and component API of a single node.</summary>
internal sealed class MonitoringFeature : Feature
{
    public override IEnumerable<Command> CreateCommands() => [HealthCommand.Create(), ReloadCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateRoutes(AdminContext node) =>
    [
        new HealthRoutes(node.Unready, node.Running, node.ReloadAsync, () => node.Delivery.SpoolTrouble)
        {
            Original = node.ProbeWords,
        },
        new MetricsRoutes(node.Metrics),
        new LogRoutes(node.Log),
        new ComponentRoutes(node.All),
        new AlloyRoutes(node.Running),
    ];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) => [new OpenApiRoutes()];
}
