using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Weir.Node.Operations.Requests;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Tests.Platform.Http.Server;
using Weir.Routing.Cluster.Overview;

namespace Weir.Node.Tests.Operations.Requests;

/// <summary>Commands against a node of the first version: it has fewer routes and fields, and knows nodes by their ids
/// alone.</summary>
public sealed class OlderNodeTests : OperatorTrial
{
    [Theory]
    [InlineData("nodes", "web-1: spool: blocked")]
    [InlineData("nodes web-1", "loki.echo.e")]
    [InlineData("status", "web-1: loki.write.a: it is so")]
    [InlineData("drain web-1", "node web-1 is draining")]
    public async Task What_it_can_tell_is_shown(string command, string expected)
    {
        await using var node = await AdminRig.StartAsync(new FirstVersion());

        var code = await InvokeAsync(Root(), [.. command.Split(' '), "--addr", node.Address.Authority]);

        Assert.Equal((0, ""), (code, Errors.ToString()));
        Assert.Contains(expected, Output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void An_overview_without_signals_counts_everything_as_lines()
    {
        var sent = new ClusterOverview(
            "1f", default, default, "", [], new TrafficRates(1, 2, 3, 4), new WaitingAmount(5, 6, 7));

        var read = (ClusterOverview)OlderAnswers.Complete(sent);

        Assert.Equal(new SignalTraffic("lines", 1, 3, 5), Assert.Single(read.Signals!));
    }

    private sealed class FirstVersion : IAdminRoutes
    {
        private const string Members = """
            [{"id": "1f", "name": "web-1", "roles": ["agent"], "version": "0.1.0", "condition": "alive",
              "address": "", "unhealthy": ["loki.write.a: it is so"], "spool": {"bytes": 1, "is_healthy": false},
              "broker": {"is_connected": true, "node": "b", "blocked_by": "", "last_error": ""}}]
            """;

        private static readonly (string Path, string Answer)[] Answers =
        [
            ("nodes", Members), ("destinations", "[]"), ("nodes/1f/drain", """{"node": "1f"}"""),
            ("nodes/1f", """
                {"components": [
                  {"id": "loki.echo.e", "name": "loki.echo", "health": {"state": "healthy", "message": ""}}]}
                """),
            ("cluster", $$$"""
                {"node": "1f", "members": {{{Members}}}, "shards": [], "lanes": [],
                 "broker": {"nodes": ["b"], "alarms": [], "disconnected": []}}
                """),
        ];

        public void Map(IEndpointRouteBuilder routes)
        {
            foreach (var (path, answer) in Answers)
                routes.Map($"/api/v1/{path}", context => AdminServer.TextAsync(context, 200, answer));
        }
    }
}
