using Google.Protobuf;
using Weir.Node.Features;
using Weir.Node.Platform.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Operations.Tenants;

/// <param name="LanesOmitted">Lanes that are missing from the sums, because their node did not list them.</param>
internal sealed record TenantsAnswer(IReadOnlyList<TenantRow> Tenants, long LanesOmitted);

/// <summary>Lists each tenant at each endpoint.</summary>
internal sealed class TenantRoutes(FleetContext fleet) : IAdminRoutes
{
    public const string Path = "/api/v1/tenants/endpoints";

    /// <summary>Nodes that are asked for all their lanes. Each answer can have megabytes.</summary>
    private const int AskedMax = 64;

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(Path, AnswerAsync);

    private async Task AnswerAsync(HttpContext context)
    {
        var members = fleet.Cluster.Members.All.Where(member => member.IsShown)
            .OrderByDescending(member => member.State.LanesOmitted).ToList();
        var states = await Task.WhenAll(members.Select((member, i) => i < AskedMax && member.State.LanesOmitted > 0
            ? ListLanesAsync(member, context.RequestAborted) : Task.FromResult(member.State)));
        var pushed = fleet.Delivery.Destinations.Where(one => fleet.IsWriter || one.Settings.IsLocal);
        var report = new TenantReport(pushed.ToDictionary(), fleet.FindDecidedLimits);
        await AdminServer.JsonAsync(context, new TenantsAnswer(
            report.Create(states.SelectMany(state => state.Lanes)), states.Sum(state => (long)state.LanesOmitted)));
    }

    /// <summary>A node's regular state has only its largest lanes. They are used if it does not answer.</summary>
    private async Task<NodeState> ListLanesAsync(Member member, CancellationToken cancel)
    {
        var answer = await fleet.Cluster.Requests.AskAsync(member.Id, new Request { ListLanes = new() }, cancel);
        if (answer.IsError) return member.State;
        try
        {
            var state = NodeState.Parser.ParseFrom(answer.Json.Span);
            if (fleet.Directories is { } directories) HostRights.Reveal(state, directories);
            return state;
        }
        catch (InvalidProtocolBufferException)
        {
            return member.State;
        }
    }
}
