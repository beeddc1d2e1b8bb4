using System.Globalization;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Storms;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;
using LaneState = Weir.Routing.Delivery.Lanes.LaneState;

namespace Weir.Node.Operate.Nodes;

/// <param name="DiscardedEntries">The number of discarded entries on all nodes together.</param>
/// <param name="HasMore">The discard takes longer than one request may. Repeat the request for the rest.</param>
/// <param name="Errors">One error for each node where the discard failed.</param>
internal sealed record LaneDiscarded(
    string Lane, long DiscardedEntries, bool HasMore, IReadOnlyList<string> Errors);

/// <param name="Endpoint">The endpoint that the backlog was moved to.</param>
/// <param name="Fragments">The number of moved fragments on all nodes together.</param>
/// <param name="Errors">One error for each node where the move failed.</param>
internal sealed record LaneMoved(string Lane, string Endpoint, long Fragments, IReadOnlyList<string> Errors);

/// <param name="Entries">The entries that were moved, on all nodes together.</param>
/// <param name="HasMore">The move takes longer than one request may. Repeat the request for the rest.</param>
/// <param name="Errors">One error for each node where the move failed.</param>
internal sealed record TenantMoved(
    string Lane, string Tenant, long Entries, bool HasMore, IReadOnlyList<string> Errors);

/// <param name="Streams">The selected streams, the largest first. A stream is listed once for each node that has
/// it.</param>
/// <param name="HasMore">The backlog takes longer to read than one request may. Repeat a discard for the rest.</param>
/// <param name="Errors">One error for each node where the discard failed.</param>
internal sealed record StreamsDiscarded(
    string Lane, IReadOnlyList<StreamAmount> Streams, bool HasMore, IReadOnlyList<string> Errors);

/// <summary>Moves or discards the backlog of a lane, on all nodes.</summary>
/// <param name="directories">Null unless this node is a writer of a fleet.</param>
internal sealed class BacklogRoutes(Participation cluster, Directories? directories) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/api/v1/lanes/{id}/discard", context => HandleAsync(context, DiscardAsync))
            .Describe(static () => new(
                "discardLane", "Delete the backlog of an orphaned lane", typeof(LaneDiscarded),
                ApiParameter.Flag("force", "Delete it even if the endpoint is still configured."),
                ApiParameter.Flag("set_aside", "Delete only the streams that are set aside.")));
        routes.MapPost("/api/v1/lanes/{id}/move", context => HandleAsync(context, MoveAsync)).Describe(static () => new(
            "moveLane", "Move the backlog of a lane to another endpoint", typeof(LaneMoved),
            ApiParameter.Text("to", "The endpoint's name, or one of its lanes. Optional if there is only one."),
            ApiParameter.Flag("all_tenants", "Move all lanes of the same endpoint.")));
        routes.MapPost("/api/v1/lanes/{id}/tenant", context => HandleAsync(context, MoveTenantAsync))
            .Describe(static () => new(
                "moveLaneToTenant", "Give the backlog of a held lane to another tenant", typeof(TenantMoved),
                ApiParameter.Text("to", "The tenant.") with { IsRequired = true },
                ApiParameter.Integer("min_age_ms", "Move only data of at least this age.", 0, uint.MaxValue)));
        routes.MapPost("/api/v1/lanes/{id}/discard-streams", context => HandleAsync(context, DiscardStreamsAsync))
            .Describe(static () => new(
                "discardStreams", "Delete the backlog of some streams of a lane", typeof(StreamsDiscarded),
                ApiParameter.Text("selector", "A stream selector.") with { IsRequired = true },
                ApiParameter.Flag("preview", "Only list the streams."), ApiParameter.Node));
    }

    private static Task RejectAsync(HttpContext context, string text) =>
        ErrorResponse.WriteAsync(context, StatusCodes.Status409Conflict, text, CommandCatalogue.Lanes);

    private Task HandleAsync(HttpContext context, Func<HttpContext, ClusterView, List<LaneView>, Task> handle)
    {
        var id = (string)context.Request.RouteValues["id"]!;
        var roster = Roster.Read(cluster.Members);
        var view = new ClusterView(roster.Listed, cluster.Pauses);
        NodeAnswers.NameMissing(context, roster.DescribeBacklogGaps());
        return view.Lanes.Where(lane => lane.Id == id).ToList() is [_, ..] parts
            ? handle(context, view, parts) : ClusterRoutes.UnknownAsync(context, id, roster);
    }

    /// <summary>Discards a lane's backlog. Unless the request has <c>force</c> or <c>set_aside</c>, the lane must be
    /// orphaned, which means that its endpoint is no longer configured. That is checked for every node, because nodes
    /// can get a new configuration at different times.</summary>
    private async Task DiscardAsync(HttpContext context, ClusterView view, List<LaneView> parts)
    {
        var (id, onlySetAside) = (parts[0].Id, context.Request.Query["set_aside"] == "true");
        if (onlySetAside) parts = parts.FindAll(part => part.Key.IsSetAside);
        var used = onlySetAside ? null : parts.Find(lane => lane.KnownState != LaneState.Orphaned);
        if (used is not null && (context.Request.Query["force"] != "true" || view.Broker is not null))
        {
            await RejectAsync(context,
                $"the endpoint {used.Endpoint} is configured on node {cluster.Members.Names.Of(used.Node)}, which "
                + "delivers the lane's backlog: only orphaned lanes can be discarded"
                + (view.Broker is null ? ", unless you add --force" : " in a fleet with RabbitMQ"));
            return;
        }

        var (done, errors) = await AskAsync<LaneDiscardAnswer>(parts, key => new Request
        {
            DiscardLane = new DiscardLane
            {
                Lane = LanePauses.IdOf(key), IsForced = used is not null, OnlySetAside = onlySetAside,
            },
        }, context.RequestAborted);
        await AdminServer.JsonAsync(context, new LaneDiscarded(
            id, done.Sum(one => one.Entries), done.Exists(one => one.HasMore), errors));
    }

    private async Task DiscardStreamsAsync(HttpContext context, ClusterView view, List<LaneView> parts)
    {
        var query = context.Request.Query;
        var selector = query["selector"].ToString();
        var node = query["node"].ToString();
        var chosen = parts.FindAll(part =>
            node is "" || node == part.Node || node == cluster.Members.Names.Of(part.Node));
        var error = view.Broker is not null ? "streams cannot be discarded in a fleet with RabbitMQ"
            : FragmentKinds.Of(parts[0].Destination) != FragmentKind.LokiPush ? "--streams needs a lane of loki.write"
            : chosen.Count == 0 ? $"node {node} does not have this lane: see {CommandCatalogue.Lanes}"
            : FindMistake(selector);
        if (error is not null)
        {
            await RejectAsync(context, error);
            return;
        }

        var isPreview = query.ContainsKey("preview") && query["preview"] != "false";
        var (done, errors) = await AskAsync<StreamDiscardResult>(chosen, key => new Request
        {
            DiscardStreams = new() { Lane = LanePauses.IdOf(key), Selector = selector, IsPreview = isPreview },
        }, context.RequestAborted);
        await AdminServer.JsonAsync(context, new StreamsDiscarded(
            parts[0].Id, [.. done.SelectMany(one => one.Streams).OrderByDescending(one => one.Bytes)],
            done.Exists(one => one.HasMore), errors));
    }

    private static string? FindMistake(string selector)
    {
        try
        {
            _ = new StreamFilter(selector);
            return null;
        }
        catch (LogQlException mistake)
        {
            return $"expected a stream selector such as {{job=\"app\"}}: {mistake.Message}";
        }
    }

    private async Task MoveAsync(HttpContext context, ClusterView view, List<LaneView> parts)
    {
        var (lane, wanted) = (parts.MaxBy(part => part.BacklogBytes)!, context.Request.Query["to"].ToString());
        var endpoints = directories?.ListEndpoints(lane.Destination)
            ?? [.. view.Destinations.First(one => one.Id == lane.Destination).Endpoints
                .Select(name => (name, view.GetStoredName(lane.Destination, name)))];
        var isConfigured = endpoints.RemoveAll(one => one.Name == lane.Endpoint) > 0;
        wanted = view.Lanes.FirstOrDefault(one => one.Id == wanted)?.Endpoint ?? DisplayUrl.ShowEndpoint(wanted);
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
        var (done, errors) = await AskAsync<LaneMoveAnswer>(parts, key =>
        {
            var move = new MoveLane { Destination = key.Destination, From = key.Endpoint, To = target.Hidden };
            if (!isAll) move.Tenant = key.Tenant;
            return new Request { MoveLane = move };
        }, context.RequestAborted);
        // Record the move for hosts that are offline now. Lanes with a placeholder as their endpoint, such as @writers
        // or @unrouted, are skipped, because a placeholder does not identify one endpoint.
        if (!isConfigured && lane.Key is { Endpoint: ['@', ..] and not LaneKey.Unrouted, IsUnassigned: false })
        {
            var moved = new BacklogMoved { From = lane.Key.Endpoint, To = target.Hidden };
            if (!isAll) moved.Tenant = lane.Key.Tenant;
            directories?.Known.Move(moved);
        }

        await AdminServer.JsonAsync(
            context, new LaneMoved(lane.Id, target.Name, done.Sum(one => one.Fragments), errors));
    }

    private async Task MoveTenantAsync(HttpContext context, ClusterView view, List<LaneView> parts)
    {
        var (id, to) = (parts[0].Id, context.Request.Query["to"].ToString());
        _ = uint.TryParse(context.Request.Query["min_age_ms"], CultureInfo.InvariantCulture, out var minAgeMs);
        parts = parts.FindAll(part => part.BacklogFragments > 0);
        var error = to.Length is 0 or > OfferLimits.NameLengthMax || !TenantChoice.IsSendable(to)
                ? $"the tenant must have 1 to {OfferLimits.NameLengthMax} printable ASCII characters"
            : view.Broker is not null ? "lanes cannot be moved in a fleet with RabbitMQ"
            : parts.Count == 0 ? $"lane {id} has no backlog on a running node: see {CommandCatalogue.Lanes}" : null;
        if (error is not null)
        {
            await RejectAsync(context, error);
            return;
        }

        var (done, errors) = await AskAsync<TenantMoveResult>(parts, key => new Request
        {
            MoveTenant = new MoveTenant
            {
                Destination = key.Destination, Endpoint = key.Endpoint, From = key.Tenant, To = to, MinAgeMs = minAgeMs,
            },
        }, context.RequestAborted);
        errors.AddRange(done.Select(one => one.Error).OfType<string>());
        await AdminServer.JsonAsync(
            context, new TenantMoved(id, to, done.Sum(one => one.Entries), done.Exists(one => one.HasMore), errors));
    }

    private async Task<(List<T> Done, List<string> Errors)> AskAsync<T>(
        List<LaneView> parts, Func<LaneKey, Request> create, CancellationToken cancel)
    {
        var outdated = cluster.Members.All.Where(member => member.NeedsUpgrade)
            .ToDictionary(member => member.Id, member => member.State.Name);
        var answers = await Task.WhenAll(parts.Select(part => (part.Node, Request: create(part.Key))).Distinct()
            .Select(async one => outdated.TryGetValue(one.Node, out var name)
                ? new NodeAnswer($"node {name} needs an upgrade: upgrade it, and repeat the command", default)
                : await cluster.Requests.AskAsync(one.Node, one.Request, cancel)));
        return ([.. answers.Where(answer => !answer.IsError).Select(answer => NodeAnswers.Read<T>(answer))],
            [.. answers.Where(answer => answer.IsError).Select(answer => answer.Error)]);
    }
}
