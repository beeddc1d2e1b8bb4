using System.Text.Json;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Ledger;

/// <summary><c>weir ledger</c>, against real listeners of nodes that know each other.</summary>
public sealed class LedgerCommandTests : OperatorTrial
{
    [Fact]
    public async Task Any_node_accounts_for_the_lines_of_all()
    {
        var network = new NodeNetwork();
        await using var a = await ClusterRig.StartAsync("a", new ClusterLinks(network.Join("a")) { Name = "web-1" });
        await using var b = await ClusterRig.StartAsync("b", new ClusterLinks(network.Join("b")) { Name = "web-2" });
        await a.ApplyAsync(("one", Always(204)), ("two", Always(204)));
        await b.ApplyAsync(("one", Always(400)));
        await a.SendAsync("acme", "1", "22");
        await b.SendAsync("acme", "333");
        await b.UntilAsync(
            "/api/v1/ledger", ledger => Total(ledger, "delivered") == 4 && Total(ledger, "deadLetters") == 1);

        var code = await RunAsync(b, "ledger");
        var byNode = await RunAsync(a, "ledger", "--by", "node");

        Assert.Equal((0, 0, ""), (code, byNode, Errors.ToString()));
        Assert.Contains("Bytes are measured after processing", Output.ToString());
        Assert.Matches(@"(?m)^source +read +bytes +copies ", Output.ToString());
        Assert.Matches(@"(?m)^loki\.source\.file\.app +3 +6B +2 +- +- +- +- +4 +1 +- +0$", Output.ToString());
        Assert.Matches(@"(?m)^web-1 +2 +3B +2 +- +- +- +- +4 +- +- +0$", Output.ToString());
        Assert.Matches(@"(?m)^web-2 +1 +3B +- +- +- +- +- +0 +1 +- +0$", Output.ToString());
        Assert.Matches(@"(?m)^total +3 +6B +2 +- +- +- +- +4 +1 +- +0$", Output.ToString());
    }

    [Fact]
    public async Task A_line_without_a_fate_is_a_difference_and_a_failure()
    {
        await using var rig = await ClusterRig.StartAsync();
        var lost = new LedgerNote("loki.source.file.app", "loki.write.default", "", LedgerOutcome.Read, 7, 70);
        await rig.Spool.CommitAsync(new SpoolTransaction { Notes = [lost] }, default);

        var code = await RunAsync(rig, "ledger", "--json");

        Assert.Equal(1, code);
        var total = JsonDocument.Parse(Output.ToString()).RootElement.GetProperty("total");
        Assert.Equal((7, 7, 0), (total.GetProperty("difference").GetInt64(), total.GetProperty("lost").GetInt64(),
            total.GetProperty("doubled").GetInt64()));
    }

    [Theory]
    [InlineData("since=yesterday", "since=yesterday is neither a duration such as 24h nor a time")]
    [InlineData("by=stream", "by=stream: expected source, destination, ")]
    public async Task What_it_does_not_know_is_refused_with_what_it_knows(string query, string problem)
    {
        await using var rig = await ClusterRig.StartAsync();

        var (status, text) = await rig.Admin.GetAsync($"/api/v1/ledger?{query}");

        Assert.Equal(System.Net.HttpStatusCode.BadRequest, status);
        Assert.Contains(problem, text, StringComparison.Ordinal);
    }

    private static long Total(JsonElement ledger, string outcome) =>
        ledger.GetProperty("total").GetProperty(outcome).GetProperty("lines").GetInt64();
}
