using Weir.Node.Deliver.Store;
using Weir.Node.Operate.Errors;
using Weir.Node.Operate.Patterns;
using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.Operate.Search;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Tests.Operate.Errors;

[Trait("Kind", "Slow")]
public sealed class ErrorScopeTests : SearchTrial
{
    private const string Shop = """{"service":"api","project":"shop"}""";
    private const string Blog = """{"service":"api","container":"/my-blog-api-2"}""";

    [Fact]
    public async Task Services_of_one_name_have_their_own_rows_and_share_the_id()
    {
        var store = OpenStore();
        Push(store, Shop, (1, "ERROR denied"), (2, "ERROR denied"));
        Push(store, Blog, (9, "ERROR denied"));
        await using var rig = await StartAsync(store);

        var rows = await ListAsync(rig, "");
        await InvokeAsync([ErrorsCommand.Create()], ["errors", "--since", $"{Sent}", "--addr", Address(rig)]);

        Assert.Equal(["shop 2 2", "my-blog 1 9"], rows.Select(Describe));
        Assert.Matches($@"{rows[0].Id} +api +1 .*my-blog", $"{Output}");
        foreach (var row in rows)
        {
            var details = await ListAsync(rig, $"id={row.Id}&filter={row.ScopeFilter}");
            Assert.Equal(Describe(row), Describe(Assert.Single(details)));
        }
    }

    [Theory]
    [InlineData("toolbox", "toolbox", "toolbox")]
    [InlineData("toolbox", "base", "toolbox")]
    [InlineData("shop-checkout", "shop", "shop-checkout")]
    [InlineData("build-x7k2p-clone-pod", "build-x7k2p-clone-pod", "base")]
    public async Task An_error_of_a_pod_without_a_controller_keeps_its_released_ids(
        string pod, string released, string service)
    {
        var store = OpenStore(blockBytes: 1);
        Push(store, $$"""{"app":"{{released}}"}""", (1, "ERROR denied"));
        Push(store, $$"""{"namespace":"shop","pod":"{{pod}}","container":"base"}""", (2, "ERROR denied"), (60, "done"));
        await using var rig = await StartAsync(store);
        var former = Assert.Single(await ListAsync(rig, $"filter=app={released}")).Id;

        var found = await ListAsync(rig, $"id={former}&filter=namespace=shop");

        Assert.Equal(service, Assert.Single(found).Service);
    }

    [Fact]
    public async Task Lines_without_a_scope_join_the_only_scope_of_their_service()
    {
        var store = OpenStore();
        Push(store, Shop, (1, "ERROR order 1 failed"));
        Push(store, """{"service":"api","container":"api-2"}""", (2, "ERROR order 2 failed"));
        await using var rig = await StartAsync(store);

        var row = Assert.Single(await ListAsync(rig, ""));
        var details = Assert.Single(await ListAsync(rig, $"id={row.Id}"));

        Assert.Equal(("shop 2 2", ""), (Describe(row), row.ScopeFilter));
        Assert.Equal("ERROR order 2 failed", details.Entry?.Line);
    }

    [Theory]
    [InlineData("a.BError\n\tat a.B.c(B.java:1)", "a.BError: cart is locked\n\tat a.B.c(B.java:1)")]
    [InlineData("""{"level":"error","msg":"call failed"}""", """{"level":"error","msg":"call failed","status":429}""")]
    public async Task The_details_of_a_kind_have_its_own_last_time_and_entry(string plain, string related)
    {
        var store = OpenStore();
        Push(store, Shop, (1, plain), (60, related));
        await using var rig = await StartAsync(store);
        var row = (await ListAsync(rig, "")).Single(kind => Describe(kind) == "shop 1 1");

        var details = Assert.Single(await ListAsync(rig, $"id={row.Id}"));

        Assert.Equal((Describe(row), plain), (Describe(details), details.Entry?.Line));
        Assert.Equal(2, Assert.Single(await ListAsync(rig, $"filter=error_kind={row.Id}")).Count);
    }

    [Theory]
    [InlineData(100, "cart 0 app: f|cart x7k2p app: e|cron.service: d|db: c|my-blog/api /my-blog-api-2: b|shop/api: a")]
    [InlineData(null, "app: f|app: e|journal: d|db: c|api: b|api: a")]
    public async Task A_terminal_shows_scopes_and_units_and_a_pipe_keeps_its_columns(int? width, string expected)
    {
        var store = OpenStore();
        Push(store, Shop, (1, "a"));
        Push(store, Blog, (2, "b"));
        Push(store, """{"service":"db","project":"shop"}""", (3, "c"));
        Push(store, """{"job":"journal","unit":"cron.service"}""", (4, "d"));
        Push(store, """{"namespace":"prod","pod":"cart-7d9f8b6c5d-x7k2p","container":"app"}""", (5, "e"));
        Push(store, """{"namespace":"prod","pod":"cart-0","container":"app"}""", (6, "f"));
        await using var rig = await StartAsync(store);
        var client = new AdminClient(rig.Admin.Client, new Screen(Output, width, HasColour: false), Errors);
        var lines = (await client.GetAsync<LinesAnswer>(SearchRoutes.Path, default)).Lines;
        var printer = new LinePrinter(client, isJson: false, zone: null);

        await printer.LearnNamesAsync(lines, default);
        foreach (var line in lines) printer.Print(line);

        Assert.Equal(expected.Split('|'), $"{Output}".TrimEnd().Split('\n').Select(line => line.Split(' ', 3)[2]));
    }

    [Fact]
    public async Task Without_the_answer_of_any_node_the_list_is_partial_and_claims_nothing_about_the_store()
    {
        await using var rig = await StartAsync(OpenStore());
        var roster = new Roster([], null, default);
        var request = new GroupingRequest(new() { To = Sent, Errors = new() }, roster, [], PatternSource.Store, 1);
        var errors = new FleetErrors(rig.Part.Participation, request, TimeProvider.System, new([], []), roster.Names);

        var answer = await errors.GroupAsync(1, showsDetails: false, new ErrorSilences(null, 0), default);

        Assert.True(answer.Basis.Searched!.IsPartial);
        Assert.Empty(answer.Basis.Notes);
    }

    private static string Describe(ErrorAnswer row) => $"{row.Scope} {row.Count} {row.LastMs / 1000 - Sent / Second}";

    private static async Task<IReadOnlyList<ErrorAnswer>> ListAsync(ClusterRig rig, string query)
    {
        var json = await rig.Admin.Client.GetByteArrayAsync($"{ErrorRoutes.Path}?since={Sent}&{query}");
        return JsonText.Read<ErrorsAnswer>(json).Errors;
    }

    private Task<ClusterRig> StartAsync(LogStore store) => ClusterRig.StartAsync(store: new StoreSearch(store, Labels));
}
