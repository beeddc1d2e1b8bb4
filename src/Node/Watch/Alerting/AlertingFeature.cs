using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Watch.Alerting;

/// <summary>Notifications of problems and of matching lines.</summary>
/// <param name="getService">Returns null in a trial run, which sends no notifications.</param>
internal sealed class AlertingFeature(Func<AlertService?> getService) : Feature
{
    public override IEnumerable<Command> CreateCommands() => [AlertsCommand.Create()];

    public override ComponentMakers CreateMakers(ComponentContext node) =>
        new() { [AlertingOptions.BlockName] = host => new AlertingSetting(host, getService(), node.Access) };

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) =>
        [new AlertRoutes(getService), new RuleRoutes(getService)];

    /// <summary>The component for the <c>alerting</c> block. It is part of the component graph, so that a receiver's
    /// URL can come from another component.</summary>
    private sealed class AlertingSetting(IComponentHost host, AlertService? service, AdminAccess access)
        : Component<AlertingOptions>(host)
    {
        public override void Reloaded() => service?.Reload();

        public override ValueTask DisposeAsync()
        {
            service?.Configure(null);
            access.ExternalUrl = null;
            return base.DisposeAsync();
        }

        protected override ValueTask ApplyAsync(AlertingOptions options, CancellationToken cancel)
        {
            service?.Configure(options);
            access.ExternalUrl = Uri.TryCreate(options.ExternalUrl, UriKind.Absolute, out var url) ? url : null;
            return ValueTask.CompletedTask;
        }
    }
}
