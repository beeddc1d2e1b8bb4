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

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(Path, AnswerAsync).Describe(static () => new(
        "listTenantEndpoints", "List each tenant at each endpoint, with its limit", typeof(TenantsAnswer),
        ApiParameter.Tenant));

    private async Task AnswerAsync(HttpContext context)
    {
        var tenants = TenantSelections.ReadTenants(context);
        var isConfined = context.Features.Get<TenantScope>() is not null;
        var answer = await ReadAsync(Roster.Read(fleet.Cluster.Members, tenants, isConfined), context.RequestAborted);
        var rows = answer.Tenants.Where(row => tenants?.Contains(row.Tenant) != false);
        // A reader with tenants sees nothing of the endpoints' configuration, which their errors can quote.
        if (isConfined) rows = rows.Select(row => row with { Endpoint = "", Credentials = "", LastError = "" });
        await AdminServer.JsonAsync(context, answer with { Tenants = [.. rows] });
    }

    /// <summary>Whether an endpoint configures the tenant, or a running node has a lane for it.</summary>
    public async Task<bool> IsKnownAsync(string tenant, CancellationToken cancel)
    {
        var answer = await ReadAsync(Roster.Read(fleet.Cluster.Members), cancel);
        return answer.Tenants.Any(row => row.Tenant == tenant && row.State != TenantReport.UnknownState)
            || fleet.Delivery.Destinations.SelectMany(destination => destination.Settings.Endpoints)
                .Any(endpoint => endpoint.TenantId == tenant);
    }

    private async Task<TenantsAnswer> ReadAsync(Roster roster, CancellationToken cancel)
    {
        var states = await FleetLanes.ListAsync(fleet.Cluster, roster, fleet.Directories, cancel);
        var pushed = fleet.Delivery.Destinations.Where(one => fleet.IsWriter || one.Settings.IsLocal);
        var report = new TenantReport(pushed.ToDictionary(), fleet.ListDecidedLimits());
        return new TenantsAnswer(
            report.Create(states.SelectMany(state => state.Lanes.Concat(state.ConfiguredLanes))),
            states.Sum(state => (long)state.LanesOmitted), roster.DescribeBacklogGaps());
    }
}
