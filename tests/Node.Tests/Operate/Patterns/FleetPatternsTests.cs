using System.Net;
using System.Text;
using Weir.Node.Deliver.Store;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Operate.Patterns;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.Operate.Search;
using Weir.Routing.Cluster.Membership;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Patterns;

[Trait("Kind", "Slow")]
public sealed class FleetPatternsTests : SearchTrial
{
    private const string Stream = """{"job":"test"}""";
    private const string DropAll = "/stage?id=0&expression=.&";

    private static readonly string Minute = $"since={Sent}&until={Sent + 60 * Second}";

    private readonly NodeNetwork _network = new();

    [Fact]
    public async Task Patterns_of_all_nodes_are_merged_and_compared_with_the_preceding_period()
    {
        var (ofA, ofB) = (OpenStore(), OpenStore());
        Push(ofA, Stream, (-60, "no such user ann"), (-9, "retry 0"), (-8, "gone"), (1, "no such user bob"));
        Push(ofB, Stream, (-5, "no such user cy"), (59, "no such user dan"), (3, "ERROR disk full"));
        Push(ofB, Stream, [.. Enumerable.Range(0, 30).Select(i => (i, $"retry {i}"))]);
        await using var a = await JoinAsync("a", ofA);
        await using var b = await JoinAsync("b", ofB);
        await a.UntilAsync("/api/v1/nodes", nodes => nodes.GetArrayLength() == 2);

        var answer = await GetAsync<PatternsAnswer>(a, $"?{Minute}");
        var all = await GetAsync<PatternsAnswer>(a, $"?since={Sent - 60 * Second}&until={Sent + 60 * Second}");

        Assert.Equal(
            ["retry <*>: 30 unknown growing", "no such user <*>: 2 unknown ", "ERROR disk full: 1 error new"],
            answer.Patterns.Select(one => $"{one.Template}: {one.Lines} {one.Level} {one.Change}"));
        Assert.Equal((0.5, false), (answer.Patterns[0].LinesPerSecond, answer.Basis.IsEstimate));
        Assert.Equal((1L, 1L), (answer.Patterns[1].Trend[0], answer.Patterns[1].Trend[^1]));
        Assert.Equal(["", "", "", ""], all.Patterns.Select(one => one.Change));
    }

    [Fact]
    public async Task The_command_measures_a_stage_and_names_a_node_that_cannot_take_part()
    {
        var store = OpenStore();
        Push(store, Stream, (1, "tick 1"), (2, "tick 2"), (3, "idle"));
        await using var a = await JoinAsync("a", store);
        await using var old = await ClusterRig.StartAsync("old", LinksOf("old"), searches: false);
        await a.UntilAsync("/api/v1/nodes", nodes => nodes.GetArrayLength() == 2);
        var id = (await GetAsync<PatternsAnswer>(a, $"?{Minute}")).Patterns[0].Id;

        var code = await InvokeAsync(
            [PatternsCommand.Create()], "patterns", "--since", $"{Sent}", "--drop", id, "--addr", Address(a));

        Assert.Equal(2, code);
        Assert.Contains("Saves 2 lines and 12 bytes, 75% of 16 bytes", Output.ToString(), StringComparison.Ordinal);
        Assert.Contains("the result is partial: node old", Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stored_lines_of_another_tenant_affect_no_pattern_example_or_count()
    {
        var store = OpenStore();
        foreach (var tenant in new[] { "ours", "theirs" })
        {
            store.Add(tenant, new PushDecoder(Labels).DecodeJson(Encoding.UTF8.GetBytes(
                $$"""{"streams":[{"stream":{{Stream}},"values":[["{{Sent}}","paid by={{tenant}}"]]}]}""")));
        }

        await using var rig = await JoinAsync("a", store);

        AssertOnlyOurs(
            await GetAsync<PatternsAnswer>(rig, $"?{Minute}&tenant=ours"),
            await GetAsync<StageAnswer>(rig, $"{DropAll}{Minute}&tenant=ours"));
        Assert.Equal("paid by=<*>", (await GetAsync<PatternsAnswer>(rig, $"?{Minute}")).Patterns[0].Template);
    }

    [Fact]
    public async Task A_live_sample_is_an_estimate_sees_only_the_tenant_and_leaves_no_listener()
    {
        await using var rig = await JoinAsync("a", null);

        var list = await SampleAsync<PatternsAnswer>(rig, "?tenant=ours", answer => answer.Lines > 1);
        var stage = await SampleAsync<StageAnswer>(rig, $"{DropAll}tenant=ours", answer => answer.Effect.Lines > 1);

        AssertOnlyOurs(list, stage);
        Assert.Equal(("live", true, 1d), (list.Basis.Source, list.Basis.IsEstimate, list.Basis.Seconds));
        Assert.Null(rig.Delivery.Stored);
    }

    [Fact]
    public async Task A_node_without_a_store_is_sampled_and_extrapolated_to_the_stored_period()
    {
        var store = OpenStore();
        Push(store, Stream, (0, "stored"));
        await using var a = await ClusterRig.StartAsync(
            "a", new ClusterLinks(_network.Join("a")) { Name = "a", Roles = [NodeSelf.Agent] },
            store: new StoreSearch(store, Labels));
        await using var b = await JoinAsync("b", null);
        await b.UntilAsync("/api/v1/nodes", nodes => nodes.GetArrayLength() == 2);

        var list = await SampleAsync<PatternsAnswer>(b, $"?since={Sent}", answer => answer.Patterns.Count > 1);

        Assert.Equal(("mixed", "stored", 1L), (list.Basis.Source, list.Patterns[1].Template, list.Patterns[1].Lines));
        Assert.True(list.Patterns[0].LinesPerSecond >= 1);
    }

    [Fact]
    public async Task Hosts_are_not_sampled_on_top_of_a_writers_store_and_the_answer_says_so()
    {
        var store = OpenStore();
        Push(store, Stream, (0, "stored"));
        await using var writer = await JoinAsync("a", store);
        await using var host = await JoinAsync("b", null);
        await writer.UntilAsync("/api/v1/nodes", nodes => nodes.GetArrayLength() == 2);

        var list = await SampleAsync<PatternsAnswer>(host, $"?since={Sent}", answer => answer.Basis.Source != "live");

        Assert.Equal(("store", 1L), (list.Basis.Source, list.Lines));
        Assert.Contains("only if a writer stores them", list.Basis.Notes[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("?source=disk")]
    [InlineData("?seconds=600")]
    [InlineData("/stage?id=0&expression=(")]
    [InlineData("/stage?id=%22&expression=a")]
    [InlineData("/stage?id=0&expression=a&keep=NaN")]
    public async Task Invalid_parameters_are_rejected(string query)
    {
        await using var rig = await JoinAsync("a", null);

        using var answer = await rig.Admin.Client.GetAsync(PatternRoutes.Path + query);

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
    }

    private static void AssertOnlyOurs(PatternsAnswer list, StageAnswer stage)
    {
        var (listed, matched) = (Assert.Single(list.Patterns), Assert.Single(stage.AlsoMatches));
        Assert.Equal(("paid by=ours", "paid by=ours", list.Lines), (listed.Template, listed.Example, listed.Lines));
        Assert.Equal(("paid by=ours", stage.Effect.Lines), (matched.Template, matched.Lines));
    }

    /// <summary>Sends lines of two tenants until a sample has caught enough of them.</summary>
    private static async Task<T> SampleAsync<T>(ClusterRig rig, string query, Func<T, bool> isEnough)
    {
        await rig.ApplyAsync(("loki", Always(204)));
        using var patience = new CancellationTokenSource(Signals.Patience);
        while (true)
        {
            var asking = GetAsync<T>(rig, $"{query}&seconds=1");
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
            while (!asking.IsCompleted && await pace.WaitForNextTickAsync(patience.Token))
                foreach (var tenant in new[] { "theirs", "ours" }) await rig.SendAsync(tenant, $"paid by={tenant}");
            if (isEnough(await asking)) return await asking;
        }
    }

    private static async Task<T> GetAsync<T>(ClusterRig rig, string query) =>
        JsonText.Read<T>(await rig.Admin.Client.GetByteArrayAsync(PatternRoutes.Path + query));

    private ClusterLinks LinksOf(string node) => new(_network.Join(node)) { Name = node };

    private Task<ClusterRig> JoinAsync(string node, LogStore? store) =>
        ClusterRig.StartAsync(node, LinksOf(node), store: store is null ? null : new StoreSearch(store, Labels));
}
