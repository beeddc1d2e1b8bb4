using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Paths;

/// <summary>Tests each endpoint of this writer for each tenant of the fleet, for one check.</summary>
/// <param name="states">The states of all nodes, with their lanes and the tenants that writers have configured.</param>
internal sealed class EndpointCheck(IReadOnlyList<NodeState> states, PushingContext writer)
{
    private const int TestsAtOnce = 32;

    /// <summary>The maximum number of paths to test. It keeps the report below the size limit of a message.</summary>
    private const int TestsMax = 10_000;

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(35);

    // The tenants with a lane, with a configured entry and with a backlog, each by PathResult.Endpoint.
    private readonly ILookup<string, string> _seen = Index(states.SelectMany(state => state.Lanes));
    private readonly ILookup<string, string> _configured = Index(states.SelectMany(state => state.ConfiguredLanes));
    private readonly ILookup<string, string> _waiting = Index(
        states.SelectMany(state => state.Lanes).Where(lane => lane.BacklogFragments + lane.InFlightFragments > 0));

    public async Task<List<PathResult>> RunAsync(
        IEnumerable<(string Destination, EndpointSettings Endpoint)> endpoints, CancellationToken cancel)
    {
        var tests = endpoints.SelectMany(pair => ListTests(pair.Destination, pair.Endpoint)).ToList();
        var deadline = new Deadline(writer.Time, Within);
        var options = new ParallelOptions { MaxDegreeOfParallelism = TestsAtOnce, CancellationToken = cancel };
        await Parallel.ForEachAsync(tests.Take(TestsMax), options, async (test, stop) =>
        {
            if (deadline.Left <= TimeSpan.Zero) return;
            test.Path.Cause = "";
            test.Path.MergeFrom(await TestAsync(test.Endpoint, test.Path, stop));
        });

        // A tenant that gets a 401 or 403 may have been closed on purpose. So it counts as unused, not as failing, if
        // it has no configured entry and no backlog, and the endpoint works for another tenant.
        var paths = tests.ConvertAll(test => test.Path);
        var working = paths.Where(path => path.State == PathState.Working).Select(path => path.Endpoint).ToHashSet();
        foreach (var test in tests.Where(test => test.IsIdle && test.Path.IsDenied))
            if (working.Contains(test.Path.Endpoint)) test.Path.State = PathState.Unused;

        EndpointTest.MarkUnusedSignals(paths, _waiting.Contains);
        return [.. paths.Take(TestsMax + 1)]; // one untested path shows that the limit was reached
    }

    private static ILookup<string, string> Index(IEnumerable<Protocol.Cluster.LaneState> lanes) => lanes.ToLookup(
        lane => $"{(lane.PushedTo.Length > 0 ? lane.PushedTo : lane.Destination)} "
                + DisplayUrl.ShowEndpoint(lane.Endpoint),
        lane => lane.Tenant);

    private IEnumerable<Test> ListTests(string destination, EndpointSettings endpoint)
    {
        var name = $"{destination} {DisplayUrl.ShowEndpoint(endpoint.Name)}";
        HashSet<string> needed =
        [
            .. endpoint.Tenants?.Current.Entries.Keys ?? [], .. _configured[name],
            .. _waiting[name].Select(endpoint.ResolveTenant),
        ];
        var tenants = needed.Union(_seen[name].Select(endpoint.ResolveTenant)).DefaultIfEmpty(endpoint.TenantId);
        foreach (var tenant in tenants.Where(tenant => TenantChoice.IsSendable(tenant)).Order(StringComparer.Ordinal))
        {
            var path = new PathResult
            {
                Kind = PathKind.Endpoint, Endpoint = name, Address = endpoint.Host, Tenant = tenant,
                Cause = "too many tenants for one check",
            };
            yield return new Test(endpoint, path, IsIdle: !needed.Contains(tenant));
        }
    }

    private async Task<PathResult> TestAsync(EndpointSettings endpoint, PathResult path, CancellationToken cancel)
    {
        if (endpoint.GetRule(path.Tenant) != TenantRule.Send)
            return new PathResult { State = PathState.Unused, Cause = "it has no usable entry for the tenant" };

        var result = await EndpointTest.CheckAsync(endpoint, path.Tenant, writer, cancel);
        // Do not count the endpoint's demand for a tenant as a failure. No node has a lane for this endpoint yet, so it
        // is unknown whether any data will lack a tenant.
        if (!_seen.Contains(path.Endpoint) && AnswerText.IsMissingTenant(result.Cause))
            return new PathResult { Cause = "the endpoint needs a tenant, and no host is sending for one" };
        return result;
    }

    /// <param name="IsIdle">No writer lists the tenant, and it has no backlog.</param>
    private sealed record Test(EndpointSettings Endpoint, PathResult Path, bool IsIdle);
}
