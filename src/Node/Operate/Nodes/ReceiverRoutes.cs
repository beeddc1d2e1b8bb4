using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Delivery.Successes;

namespace Weir.Node.Operate.Nodes;

/// <param name="Problems">One for each endpoint that accepts an invalid request, except those that delivery has already
/// reported or that an operator has told Weir to trust.</param>
internal sealed record ReceiversAnswer(IReadOnlyList<Problem> Problems);

/// <summary>Sends an invalid request to the URLs to which this node pushes over HTTP, for <c>weir doctor</c>. A real
/// receiver rejects it, so a success means that another server may be answering. Delivery has the same test, but skips
/// it for a URL that always answers 204.</summary>
internal sealed class ReceiverRoutes(Participation cluster, NodeDelivery delivery, TimeProvider time) : IAdminRoutes
{
    public const string Route = "/api/v1/receivers/test";

    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(5);

    /// <summary>How long to wait after a test has cleared a warning, so that <c>weir doctor</c> no longer finds that
    /// warning in the status.</summary>
    private static readonly TimeSpan StatusUpdatedWithin = TimeSpan.FromSeconds(2);

    public void Map(IEndpointRouteBuilder routes) => routes.MapPost(Route, AnswerAsync).Describe(static () => new(
        "testEndpoints", "Send an invalid request to each of this node's endpoints", typeof(ReceiversAnswer)));

    private async Task AnswerAsync(HttpContext context)
    {
        using var deadline = new CancellationTokenSource(AnswerWithin, time);
        var problems = await Task.WhenAll(
            from destination in delivery.Destinations
            where cluster.Self.Roles.Contains(NodeSelf.Writer) // a host does not use its endpoints
            from endpoint in destination.Settings.Endpoints
            select TestAsync(destination.Id, endpoint, deadline.Token));
        await AdminServer.JsonAsync(context, new ReceiversAnswer([.. problems.OfType<Problem>()]));
    }

    private async Task<Problem?> TestAsync(string destination, EndpointSettings endpoint, CancellationToken deadline)
    {
        var url = endpoint.Url;
        if (url is null) return null;
        var facts = url.History.Read(url);
        if (!facts.IsFlagged && facts.Test is UrlTest.Accepted or UrlTest.Succeeded) return null;
        if (url.History.IsSuspect(url, url.Lane)) return null;

        // Send the test with a tenant that the endpoint accepts, because a gateway may need it to route the request.
        var tenant = cluster.Members.All.SelectMany(member => member.State.Lanes)
            .Where(lane => lane.Destination == destination).Select(lane => lane.Tenant)
            .Concat(endpoint.Tenants?.Current.Entries.Keys ?? [])
            .FirstOrDefault(id => endpoint.GetRule(id) == TenantRule.Send, "");
        var test = await ReceiverProbe.SendAsync(endpoint, tenant, deadline);
        if (test == UrlTest.None) return null;
        var hasChanged = url.History.TrySetFlagged(url, isFlagged: test == UrlTest.Succeeded);
        if (test == UrlTest.Rejected)
        {
            if (hasChanged) await Task.Delay(StatusUpdatedWithin, time, CancellationToken.None);
            return null;
        }

        var fault = ReceiverProbe.ReportAcceptsAnything(endpoint);
        return Problem.Create(fault, cluster.Self.Name, destination, "configuration", null);
    }
}
