using System.Globalization;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Operate.Nodes;
using Weir.Node.Operate.Tenants;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The API routes with which operators decide for the whole cluster: <c>/api/v1/hosts</c> and the tenant
/// limits.</summary>
/// <param name="publish">As <see cref="DecisionSync.PublishAsync"/>.</param>
internal sealed class DecisionRoutes(
    Decisions decisions, KnownWriters writers, HostInventory inventory,
    Func<List<ClusterDecision>, Task<(bool IsStored, string[] Unreached)>> publish) : IAdminRoutes
{
    /// <inheritdoc cref="TenantRoutes.IsKnownAsync"/>
    public Func<string, CancellationToken, Task<bool>> IsKnownTenantAsync { get; init; } =
        (_, _) => Task.FromResult(true);

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/api/v1/hosts", ListAsync).Describe(static () => new(
            "listHosts", "List the enrolled hosts; with limit, one page of them", typeof(List<EnrolledHost>),
            [
                .. ClusterQuery.DescribePage(),
                ApiParameter.Flag("all", "Add retired hosts to a page.") with { Requires = "limit" },
            ]) { OtherResponse = typeof(HostPage) });
        routes.MapPost("/api/v1/hosts/{id}/revoke", RevokeAsync).Describe(static () => new(
            "revokeHost", "Revoke a host", typeof(HostRevoked)));
        routes.MapPost("/api/v1/hosts/{id}/forget", ForgetAsync).Describe(static () => new(
            "forgetNode", "Retire a host that is not running, or forget a stopped writer", typeof(NodeForgotten)));
        routes.MapPost("/api/v1/hosts/forget", ForgetHostsAsync).Describe(static () => new(
            "forgetHosts", "Retire several hosts", typeof(HostsForgotten),
            ApiParameter.Text("id", "The id of a host.") with { IsRequired = true, IsRepeatable = true }));
        routes.MapPost("/api/v1/tenants/{name}/limit", LimitAsync).Describe(static () => new(
            "limitTenant", "Set or remove a tenant's rate limit", typeof(TenantLimited),
            ApiParameter.Integer("rate", "Bytes per second; 0 removes the limit.", 0) with { IsRequired = true },
            ApiParameter.Integer("burst", "The largest burst in bytes. Default: the rate.", 0)));
    }

    private Task ListAsync(HttpContext context)
    {
        if (!ClusterQuery.TryParse(context.Request.Query, out var query, out var error))
            return AdminServer.TextAsync(context, StatusCodes.Status400BadRequest, error);
        return query is null ? AdminServer.JsonAsync(context, DescribeInOrder(inventory.Records))
            : AdminServer.JsonAsync(context, GetPage(query, wantsAll: context.Request.Query["all"] == "true"));
    }

    private HostPage GetPage(ClusterQuery query, bool wantsAll)
    {
        var records = wantsAll ? inventory.Records
            : inventory.Current.Select(host => decisions.Find($"host/{host.Id}")).OfType<ClusterDecision>();
        var found = records.Select(Describe)
            .Where(host => host.Name.Contains(query.Filter, StringComparison.OrdinalIgnoreCase)
                || host.Id == query.Filter
                || query.Filter.Equals(host.Status, StringComparison.OrdinalIgnoreCase)).ToList();
        var offset = query.GetOffset(found.Count);
        var page = found.OrderBy(host => host.GetRank()).ThenBy(host => host.Name, StringComparer.Ordinal)
            .ThenBy(host => host.Id, StringComparer.Ordinal).Skip(offset).Take(query.Limit);
        return new HostPage([.. page], offset, found.Count);
    }

    private List<EnrolledHost> DescribeInOrder(IEnumerable<ClusterDecision> records) =>
        [.. records.Select(Describe).OrderBy(host => host.Name, StringComparer.Ordinal).ThenBy(host => host.Since)];

    private EnrolledHost Describe(ClusterDecision decision)
    {
        var host = inventory.Describe(decision);
        var since = host.JoinedAt ?? DateTimeOffset.FromUnixTimeMilliseconds(decision.AtMs);
        return new EnrolledHost(
            host.Id, host.Name, decision.Revoked is not null, since,
            HostInventory.GetName(host.Status), host.LastSeen, host.BacklogBytes, host.HasUndeliveredData,
            host.IsLowerBound, host.IsProblem || host.Status == HostStatus.Rejected);
    }

    private List<EnrolledHost> FindHosts(string wanted) => DescribeInOrder(inventory.Records.Where(record =>
    {
        var (id, name) = record.Enrolled is { } host ? (host.Id, host.Name) : (record.Revoked.Id, record.Revoked.Name);
        return id == wanted || name == wanted
            || (wanted.EndsWith(id, StringComparison.Ordinal) && wanted == $"{name}@{id}");
    }));

    private async Task RevokeAsync(HttpContext context)
    {
        var wanted = (string)context.Request.RouteValues["id"]!;
        var named = FindHosts(wanted);
        if (named.Exists(one => !one.IsRevoked)) named.RemoveAll(one => one.IsRevoked);
        if (named is [] or [{ IsRevoked: false }, _, ..])
        {
            await ErrorResponse.WriteAsync(
                context, named.Count == 0 ? StatusCodes.Status404NotFound : StatusCodes.Status409Conflict,
                named.Count == 0
                    ? $"no host {wanted} has joined: see {CommandCatalogue.ClusterHosts}; a writer cannot be revoked, "
                        + "but `weir cluster rotate` can exclude it"
                    : $"{named.Count} hosts are named {wanted}: specify one of "
                        + string.Join(", ", named.Select(one => one.Id)),
                CommandCatalogue.ClusterHosts);
            return;
        }

        var host = named[^1];
        if (!host.IsRevoked) inventory.Revoke(host.Id, host.Name);
        var (isStored, unreached) = await publish([decisions.Find($"host/{host.Id}")!]);
        await AdminServer.JsonAsync(context, new HostRevoked(host.Id, host.Name, isStored, unreached));
    }

    private async Task ForgetAsync(HttpContext context)
    {
        var wanted = (string)context.Request.RouteValues["id"]!;
        var named = writers.All.FindAll(one => one.Id == wanted || one.Name == wanted);

        // A writer that is already forgotten matches only if no other node has that name.
        if (named.Exists(writer => !writer.IsForgotten) || FindHosts(wanted).Count > 0)
            named.RemoveAll(writer => writer.IsForgotten);
        if (named.FindAll(one => !writers.IsRunning(one.Id)) is [var first, ..] stopped)
        {
            stopped.ForEach(writers.Forget);
            var (isStored, unreached) = await publish(
                [.. decisions.All.Where(decision => stopped.Exists(writer => writer.Id == decision.Writer?.Id))]);
            await AdminServer.JsonAsync(context, new NodeForgotten(first.Id, first.Name, isStored, 0, unreached));
        }
        else await ForgetHostAsync(context, wanted, isRunningWriter: named.Count > 0);
    }

    /// <summary>Forgets all hosts of that name that are not running. There can be several, because a reinstalled host
    /// has a new id.</summary>
    private async Task ForgetHostAsync(HttpContext context, string wanted, bool isRunningWriter)
    {
        var named = FindHosts(wanted);
        var alive = HostInventory.GetName(HostStatus.Alive);
        var gone = named.FindAll(CanForget);
        if (gone.Count == 0 && (isRunningWriter || named.Exists(one => one.Status == alive)))
        {
            await AdminServer.TextAsync(context, StatusCodes.Status409Conflict,
                $"the {(isRunningWriter ? "writer" : "host")} {wanted} is running: stop it first");
        }
        else if (named.Count == 0)
        {
            await ErrorResponse.WriteAsync(context, StatusCodes.Status404NotFound,
                $"no writer or host {wanted} is known; see {CommandCatalogue.Nodes} "
                    + $"and {CommandCatalogue.ClusterHosts}",
                CommandCatalogue.Nodes, CommandCatalogue.ClusterHosts);
        }
        else
        {
            var (isStored, unreached) = await RetireAsync(gone);
            var host = gone.FirstOrDefault(named[^1]);
            await AdminServer.JsonAsync(
                context, new NodeForgotten(host.Id, host.Name, isStored, gone.Sum(one => one.BacklogBytes), unreached));
        }
    }

    /// <summary>Forgets the hosts whose ids the client has listed. A host that has returned since then is
    /// skipped.</summary>
    private async Task ForgetHostsAsync(HttpContext context)
    {
        var ids = context.Request.Query["id"];
        var records = ids.Distinct().Select(id => decisions.Find($"host/{id}")).OfType<ClusterDecision>();
        var gone = DescribeInOrder(records).FindAll(CanForget);
        var (isStored, unreached) = await RetireAsync(gone);
        await AdminServer.JsonAsync(context, new HostsForgotten(gone, isStored, unreached)
        {
            UnknownIds = [.. ids.OfType<string>().Distinct().Where(id => decisions.Find($"host/{id}") is null)],
        });
    }

    private bool CanForget(EnrolledHost host) => host.Status != HostInventory.GetName(HostStatus.Alive)
        && (host.Status != HostInventory.GetName(HostStatus.Retired) || inventory.Watchers.Contains(host.Id));

    private Task<(bool IsStored, string[] Unreached)> RetireAsync(List<EnrolledHost> hosts) =>
        publish([.. hosts.Select(host => inventory.Forget(host.Id)).OfType<ClusterDecision>()]);

    private async Task LimitAsync(HttpContext context)
    {
        var tenant = (string)context.Request.RouteValues["name"]!;
        if (tenant.Length > OfferLimits.NameLengthMax)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest,
                $"the name of a tenant has at most {OfferLimits.NameLengthMax} characters");
            return;
        }

        var rate = NumberOf(context, "rate")!.Value;
        var burst = NumberOf(context, "burst") ?? rate;
        var decided = decisions.Decide(
            new ClusterDecision { Tenant = new() { Name = tenant, RateBytes = rate, BurstBytes = burst } });
        var (isStored, unreached) = await publish([decided]);
        await AdminServer.JsonAsync(context, new TenantLimited(tenant, rate, burst, isStored, unreached)
        {
            IsUnknown = !await IsKnownTenantAsync(tenant, context.RequestAborted),
        });
    }

    private static long? NumberOf(HttpContext context, string name) =>
        long.TryParse(context.Request.Query[name], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number : null;
}
