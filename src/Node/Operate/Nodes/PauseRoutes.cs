using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Node.Operate.Nodes;

/// <param name="UnreachedWriters">The names of the writers that may be running but are unreachable from this
/// node.</param>
internal sealed record LanePaused(string Lane, bool IsPaused, IReadOnlyList<string>? UnreachedWriters = null)
{
    /// <summary>The name of the host to which the change is limited; null if it applies to all nodes.</summary>
    public string? Host { get; init; }
}

/// <summary>Pauses and resumes lanes. A pause on a writer applies to the whole fleet, and one on a host only to that
/// host. A writer lifts both kinds.</summary>
internal sealed class PauseRoutes(Participation cluster) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/api/v1/lanes/{id}/pause", context => PauseAsync(context, isPaused: true))
            .Describe(static () => new("pauseLane", "Pause a lane", typeof(LanePaused)));
        routes.MapPost("/api/v1/lanes/{id}/resume", context => PauseAsync(context, isPaused: false))
            .Describe(static () => new("resumeLane", "Resume a paused lane", typeof(LanePaused)));
    }

    private async Task PauseAsync(HttpContext context, bool isPaused)
    {
        var id = (string)context.Request.RouteValues["id"]!;
        var roster = Roster.Read(cluster.Members);
        var parts = new ClusterView(roster.Listed, cluster.Pauses).Lanes.Where(lane => lane.Id == id).ToList();
        if (parts.Count == 0 && !cluster.Pauses.All.Any(pause => pause.Lane == id))
        {
            await ClusterRoutes.UnknownAsync(context, id, roster);
            return;
        }

        var problem = isPaused ? Pause(id) : await ResumeAsync(id, parts, roster.Names, context.RequestAborted);
        if (problem is not null)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status409Conflict, problem);
            return;
        }

        var isHost = cluster.Members.AreLinked && !cluster.Self.Roles.Contains(NodeSelf.Writer);
        await AdminServer.JsonAsync(context, new LanePaused(id, isPaused, ListUnreachedWriters(roster))
        {
            Host = isHost ? cluster.Self.Name : null,
        });
    }

    private string? Pause(string id) =>
        cluster.TryPause(id, isPaused: true) ? null : "too many lanes are paused: resume some of them";

    /// <returns>Null if no pause of the lane is left; otherwise where one is.</returns>
    private async Task<string?> ResumeAsync(string id, List<LaneView> parts, NodeNames names, CancellationToken cancel)
    {
        if (parts.Exists(part => part.PausedOn == PausePlace.Writers))
            return $"lane {id} was paused on the writers: run `weir lanes` on a writer, and resume it there";
        cluster.TryPause(id, isPaused: false);

        var onHosts = parts.Where(part => part.PausedOn == PausePlace.Host)
            .Select(part => (part.Node, Lane: LanePauses.IdOf(part.Key))).Distinct();
        var left = await Task.WhenAll(onHosts.Select(async pause =>
        {
            var answer = await cluster.Requests.AskAsync(pause.Node, new Request { ResumeLane = pause.Lane }, cancel);
            return answer.IsError ? $"run `weir lanes resume {pause.Lane}` on {names.Of(pause.Node)}" : null;
        }));
        var remedies = left.OfType<string>().ToList();
        return remedies.Count == 0 ? null
            : $"lane {id} is still paused on hosts that did not accept the request: {string.Join("; ", remedies)}";
    }

    private static List<string> ListUnreachedWriters(Roster roster) =>
    [
        .. roster.Nodes.Where(node => node.IsWriter && node.Condition != MemberCondition.Alive)
            .Where(node => node.Absence?.Status is not (HostStatus.Stopped or HostStatus.Retired))
            .Select(node => roster.Names.Of(node.Id)).Order(StringComparer.Ordinal),
    ];
}
