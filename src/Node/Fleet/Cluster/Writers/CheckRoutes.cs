using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary><c>/api/v1/cluster/check</c> on a writer. POST starts a check, and GET returns the latest.</summary>
internal sealed class CheckRoutes : IAdminRoutes
{
    private readonly KnownWriters _known;
    private readonly FleetCheck _check;
    private Participation? _cluster;

    public CheckRoutes(KnownWriters known, WriterProbe probe, TimeProvider time)
    {
        _known = known;
        _check = new FleetCheck(
            ListNodes, (node, request, cancel) => _cluster!.Requests.AskAsync(node, request, cancel), time,
            Random.Shared)
        {
            ProbeSelfAsync = cancel => probe(known.Self.Address, cancel),
        };
    }

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(CheckReport.FleetRoute, context => AdminServer.JsonAsync(context, _check.Report))
            .Describe(static () => new(
                "getClusterCheck", "Get the latest check of the fleet's paths", typeof(CheckReport)));
        routes.MapPost(CheckReport.FleetRoute, context => AdminServer.JsonAsync(context, _check.Start()))
            .Describe(static () => new("startClusterCheck", "Start a check of the fleet's paths", typeof(CheckReport)));
    }

    /// <param name="ready">Completes when the writer knows the other nodes.</param>
    public async Task RunAsync(Participation cluster, Task ready, CancellationToken cancel)
    {
        _cluster = cluster;
        await ready.WaitAsync(cancel);
        await _check.RunAsync(cancel);
    }

    private List<TestedNode> ListNodes() =>
    [
        .. _known.All.Where(writer => !writer.IsForgotten).UnionBy([_known.Self], writer => writer.Id)
            .OrderBy(writer => writer.Name, StringComparer.Ordinal).Select(writer =>
                new TestedNode(writer.Id, writer.Name) { Writer = writer, IsLinked = _known.IsRunning(writer.Id) }),
        .. Roster.Read(_cluster!.Members).Nodes.Where(node => !node.IsWriter && node.Absence?.IsUnexpected != false)
            .Select(host => new TestedNode(host.Id, host.State.Name) { IsLinked = host.IsLive }),
    ];
}
