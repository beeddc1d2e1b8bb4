using Weir.Node.Operations.Requests;
using Weir.Node.Platform.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operations.Nodes;

/// <param name="DiscardedEntries">On all nodes together.</param>
/// <param name="HasMore">It takes longer than a request may: ask again for the rest.</param>
/// <param name="Errors">Of nodes that did not do it.</param>
internal sealed record LaneDiscarded(
    string Lane, long DiscardedEntries, bool HasMore, IReadOnlyList<string> Errors);

/// <param name="Endpoint">The target.</param>
/// <param name="Fragments">That left the lane, on all nodes together.</param>
/// <param name="Errors">Of nodes that did not do it.</param>
internal sealed record LaneMoved(string Lane, string Endpoint, long Fragments, IReadOnlyList<string> Errors);

/// <summary>Moves or discards the backlog of a lane, on all nodes.</summary>
/// <param name="directories">Null unless this node is a writer of a fleet.</param>
internal sealed class BacklogRoutes(Participation cluster, Directories? directories) : IAdminRoutes
{
    private const string Orphaned = "orphaned";

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/api/v1/lanes/{id}/discard", context => HandleAsync(context, DiscardAsync));
        routes.MapPost("/api/v1/lanes/{id}/move", context => HandleAsync(context, MoveAsync));
    }

    private static Task RejectAsync(HttpContext context, string text) =>
        AdminServer.TextAsync(context, StatusCodes.Status409Conflict, text);

    private Task HandleAsync(HttpContext context, Func<HttpContext, ClusterView, List<LaneView>, Task> handle)
    {
        var id = (string)context.Request.RouteValues["id"]!;
        var view = new ClusterView(cluster.Members.All, cluster.Pauses);
        return view.Lanes.Where(lane => lane.Id == id).ToList() is [_, ..] parts
            ? handle(context, view, parts) : ClusterRoutes.UnknownAsync(context, id);
    }

    /// <summary>Without <c>force</c>, no node may have the endpoint: one may get its new configuration before the
    /// others.</summary>
    private async Task DiscardAsync(HttpContext context, ClusterView view, List<LaneView> parts)
    {
        var (id, onlySetAside) = (parts[0].Id, context.Request.Query["set_aside"] == "true");
        if (onlySetAside) parts = parts.FindAll(part => part.Key.IsSetAside);
        var used = onlySetAside ? null : parts.Find(lane => lane.State != Orphaned);
        if (used is not null && (context.Request.Query["force"] != "true" || view.Broker is not null))
        {
            await RejectAsync(context,
                $"the endpoint {used.Endpoint} is configured on node {cluster.Members.Names.Of(used.Node)}, which "
                + "delivers the lane's backlog: only orphaned lanes can be discarded"
                + (view.Broker is null ? ", unless you add --force" : " in a fleet with RabbitMQ"));
            return;
        }

        var (done, errors) = await AskAsync<LaneDiscardAnswer>(parts, isNew: used is not null, key => new Request
        {
            DiscardLane = new DiscardLane
            {
                Lane = LanePauses.IdOf(key), IsForced = used is not null, OnlySetAside = onlySetAside,
            },
        }, context.RequestAborted);
        await AdminServer.JsonAsync(context, new LaneDiscarded(
            id, done.Sum(one => one.Entries), done.Exists(one => one.HasMore), errors));
    }

    private async Task MoveAsync(HttpContext context, ClusterView view, List<LaneView> parts)
    {
        var (lane, wanted) = (parts.MaxBy(part => part.BacklogBytes)!, context.Request.Query["to"].ToString());
        var endpoints = directories?.ListEndpoints(lane.Destination)
            ?? [.. view.Destinations.First(one => one.Id == lane.Destination).Endpoints.Select(name => (name, name))];
        var isConfigured = endpoints.RemoveAll(one => one.Name == lane.Endpoint) > 0;
        wanted = view.Lanes.FirstOrDefault(one => one.Id == wanted)?.Endpoint ?? wanted;
        if (view.Broker is not null || endpoints.FindAll(one => wanted is "" || one.Name == wanted) is not [var target])
        {
            await RejectAsync(context, view.Broker is not null ? "lanes cannot be moved in a fleet with RabbitMQ"
                : endpoints.Count == 0 ? $"{lane.Destination} has no other endpoint: add one to its configuration"
                : $"specify an endpoint of {lane.Destination}: {string.Join(", ", endpoints.Select(one => one.Name))}");
            return;
        }

        var isAll = context.Request.Query["all_tenants"] == "true";
        var sources = parts.Select(part => (part.Destination, part.Endpoint)).ToHashSet();
        if (isAll) parts = [.. view.Lanes.Where(one => sources.Contains((one.Destination, one.Endpoint)))];
        var (done, errors) = await AskAsync<LaneMoveAnswer>(parts, isNew: true, key =>
        {
            var move = new MoveLane { Destination = key.Destination, From = key.Endpoint, To = target.Hidden };
            if (!isAll) move.Tenant = key.Tenant;
            return new Request { MoveLane = move };
        }, context.RequestAborted);
        // For hosts that are offline now. The name of a placeholder is not that of one endpoint.
        if (!isConfigured && lane.Key is { Endpoint: ['@', ..] and not LaneKey.Unrouted, IsUnassigned: false })
        {
            var moved = new BacklogMoved { From = lane.Key.Endpoint, To = target.Hidden };
            if (!isAll) moved.Tenant = lane.Key.Tenant;
            directories?.Known.Move(moved);
        }

        await AdminServer.JsonAsync(
            context, new LaneMoved(lane.Id, target.Name, done.Sum(one => one.Fragments), errors));
    }

    /// <param name="isNew">Nodes of release 0.2 cannot do it.</param>
    private async Task<(List<T> Done, List<string> Errors)> AskAsync<T>(
        List<LaneView> parts, bool isNew, Func<LaneKey, Request> create, CancellationToken cancel)
    {
        var older = cluster.Members.All.Where(member => isNew && !member.State.AppliesPolicies)
            .ToDictionary(member => member.Id, member => member.State.Name);
        var answers = await Task.WhenAll(parts.Select(part => (part.Node, Request: create(part.Key))).Distinct()
            .Select(async one => older.TryGetValue(one.Node, out var name)
                ? new NodeAnswer($"node {name} runs an older release: upgrade it, and repeat the command", default)
                : await cluster.Requests.AskAsync(one.Node, one.Request, cancel)));
        return ([.. answers.Where(answer => !answer.IsError).Select(answer => NodeAnswers.Read<T>(answer))],
            [.. answers.Where(answer => answer.IsError).Select(answer => answer.Error)]);
    }
}
