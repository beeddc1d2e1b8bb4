using Weir.Node.Features;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;

namespace Weir.Node.Operate.Tenants;

/// <param name="LanesOmitted">Lanes that are missing from the sums, because their node did not list them.</param>
/// <param name="Missing">The nodes whose lanes are not included.</param>
internal sealed record TenantsAnswer(
    IReadOnlyList<TenantRow> Tenants, long LanesOmitted, IReadOnlyList<string>? Missing = null);

/// <summary>Lists each tenant at each endpoint.</summary>
internal sealed class TenantRoutes(FleetContext fleet) : IAdminRoutes
{
    public const string Path = "/api/v1/tenants/endpoints";

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(Path, AnswerAsync);

    private async Task AnswerAsync(HttpContext context)
    {
        var roster = Roster.Read(fleet.Cluster.Members);
        var states = await FleetLanes.ListAsync(fleet.Cluster, roster, fleet.Directories, context.RequestAborted);
        var pushed = fleet.Delivery.Destinations.Where(one => fleet.IsWriter || one.Settings.IsLocal);
        var report = new TenantReport(pushed.ToDictionary(), fleet.FindDecidedLimits);
        await AdminServer.JsonAsync(context, new TenantsAnswer(
            report.Create(states.SelectMany(state => state.Lanes.Concat(state.ConfiguredLanes))),
            states.Sum(state => (long)state.LanesOmitted), roster.DescribeBacklogGaps()));
    }
}
