using System.CommandLine;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Weir.Node.Features;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Watch.Alerting;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.Alerting.State;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Services;

/// <summary>Registers the command and the API for the state of the fleet's services, which is computed on
/// request.</summary>
/// <param name="getAlerts">Returns null in a test run, such as a validation, and until the node is built.</param>
internal sealed class ServicesFeature(Func<AlertService?> getAlerts) : Feature
{
    public override IEnumerable<Command> CreateCommands() => [ServicesCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) =>
        [new Routes(fleet, getAlerts), new FilterAdviceRoutes(fleet.Cluster, fleet.Time)];

    private sealed class Routes(FleetContext fleet, Func<AlertService?> getAlerts) : IAdminRoutes
    {
        public void Map(IEndpointRouteBuilder routes) => routes.MapGet(FilterHints.ServicesPath, ListAsync)
            .Describe(static () => new(
                "listServices", "List the services of all nodes with their state", typeof(ServiceList),
                ApiParameter.Text("name", "Only this service or project, with its details."), ApiParameter.Tenant,
                ApiParameter.Flag("brief", "Leave out the figures that need a scan."),
                ApiParameter.Flag("check", "Wait until the platforms have caught up with a deploy.")));

        private async Task ListAsync(HttpContext context)
        {
            var query = context.Request.Query;
            var wanted = new ListServices
            {
                Name = $"{query["name"]}", OnlyNames = query["brief"] == "true",
            };
            var tenant = $"{query["tenant"]}";
            if (context.Features.Get<TenantScope>() is { } scope) wanted.Tenants.Add(scope.Tenants);
            else if (tenant.Length > 0) wanted.Tenants.Add(tenant);
            var isLimited = context.Features.Get<TenantScope>() is not null;
            var isCheck = query["check"] == "true";
            var alerts = wanted.Tenants.Count == 0 ? ListAlerts() : AlertListing.Empty;
            var now = fleet.Time.GetUtcNow().ToUnixTimeMilliseconds();
            var services = new FleetServices(fleet.Cluster, wanted, fleet.Time, isLimited)
            {
                IsCheck = isCheck, Silences = new TroubleSilences([.. alerts.Silences.Values], now),
            };
            var list = await services.ListAsync(ListFindings(alerts), context.RequestAborted);
            await AdminServer.JsonAsync(context, list);
        }

        private AlertListing ListAlerts() =>
            getAlerts() is { Context.IsHost: false } alerts ? alerts.State.List() : AlertListing.Empty;

        private List<ServiceFinding> ListFindings(AlertListing alerts)
        {
            var names = fleet.Cluster.Members.Names;
            return
            [
                .. from alert in alerts.Active
                   let kind = HostCheckKind.Find(alert)
                   where kind is not null && alert.Labels.ContainsKey("service")
                   let space = FindingKind.IsOfWorkload(kind.Check) ? alert.Labels.GetValueOrDefault("namespace") : null
                   let isKnown = space is null && fleet.Cluster.Members.Find(alert.HostId) is not null
                   select new ServiceFinding(
                       kind.Id, isKnown ? names.Of(alert.HostId) : alert.Labels.GetValueOrDefault("node", ""),
                       alert.Labels["service"], space ?? alert.Labels.GetValueOrDefault("project", ""),
                       alert.Annotations.GetValueOrDefault("summary", ""),
                       alert.Annotations.GetValueOrDefault("remedy", ""), alert.Example, [.. alert.Commands],
                       alert.Labels.GetValueOrDefault("severity")),
            ];
        }
    }
}
