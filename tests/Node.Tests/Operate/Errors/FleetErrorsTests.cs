using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Weir.Node.Deliver.Store;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Operate.Errors;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.Operate.Search;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Errors;

[Trait("Kind", "Slow")]
public sealed class FleetErrorsTests : SearchTrial
{
    private const int Hour = 3600;
    private const string Api = """{"app":"api"}""";

    private static readonly string Day = $"since={Sent}&until={Sent + 24 * Hour * Second}";

    private readonly NodeNetwork _network = new();

    [Fact]
    public async Task A_thousand_names_are_one_row_whose_id_selects_and_excludes_them_and_the_released_id_works()
    {
        static string Throw(string message) => $"a.BError: {message}\n\tat a.B.c(B.java:1)";
        var store = OpenStore();
        var names = Enumerable.Range(0, 1000).Select(i => string.Concat($"{i}".Select(digit => (char)(digit + 56))));
        Push(store, Api, [.. names.Select(name => (60, Throw($"ann{name} is locked"))), (61, Throw("disk was full"))]);
        await using var rig = await JoinAsync("a", store);
        var released = ErrorKindId.Of("api", ErrorFingerprint.Of(Encoding.UTF8.GetBytes(Throw("x")), []));

        var rows = (await GetAsync(rig, Day)).Errors;

        Assert.Equal([1000L, 1L], rows.Select(row => row.Count));
        Assert.Equal(1000, Assert.Single((await GetAsync(rig, $"{Day}&id={rows[0].Id}")).Errors).Count);
        Assert.Equal([Throw("disk was full")], await FindAsync(rig, $"error_kind!={rows[0].Id}"));
        Assert.Equal(1001, Assert.Single((await GetAsync(rig, $"{Day}&id={released:x12}")).Errors).Count);
    }

    [Theory]
    [InlineData("ERROR retry", "", "")]
    [InlineData("ERROR retry", "retry", "")]
    [InlineData("ERROR other", "", "new")]
    public async Task A_kind_is_new_only_if_no_stored_line_has_it_earlier(string earlier, string filter, string mark)
    {
        var store = OpenStore();
        Push(store, Api, [(-90 * Hour, earlier), .. Enumerable.Range(1, 30).Select(i => (i, "ERROR retry"))]);
        await using var rig = await JoinAsync("a", store);

        var row = Assert.Single((await GetAsync(rig, $"{Day}&filter={filter}")).Errors);

        Assert.Equal(Milliseconds(mark == "new" ? 1 : -90 * Hour), row.FirstMs);
        Assert.Equal((mark, mark), (row.Change, (await GetAsync(rig, $"{Day}&id={row.Id}")).Errors[0].Change));
    }

    [Fact]
    public async Task Kinds_of_all_nodes_are_merged_and_new_and_growing_ones_come_first()
    {
        var (ofA, ofB) = (OpenStore(), OpenStore());
        Push(ofA, Api, [.. Enumerable.Range(-24, 48).Select(hour => (hour * Hour, $"ERROR job {hour} is late"))]);
        Push(ofA, Api, (-9 * Hour, "ERROR gone"), (-Hour, "ERROR retry 0"), (60, "WARN slow"));
        Push(ofA, Api, [.. Trace(5 * Hour, "IOException", 7), .. Trace(6 * Hour, "SQLException", 7)]);
        Push(ofB, Api, [(-3 * Hour, "INFO started"), .. Trace(7 * Hour, "IOException", 99)]);
        Push(ofB, Api, [.. Enumerable.Range(0, 15).Select(i => (24 * Hour - 60 + i, $"ERROR retry {i}"))]);
        await using var a = await JoinAsync("a", ofA);
        await using var b = await JoinAsync("b", ofB);
        await a.UntilAsync("/api/v1/nodes", nodes => nodes.GetArrayLength() == 2);

        var answer = await GetAsync(a, Day);

        Assert.Equal(
            [
                "java.io.IOException: closed at shop.Store.open: 2 new",
                "java.io.SQLException: closed at shop.Store.open: 1 new", "retry: 15 growing", "job: 24 ",
            ],
            answer.Errors.Select(one =>
                $"{(one.Count > 2 ? one.Title.Split()[0] : one.Title)}: {one.Count} {one.Change}"));
        Assert.Equal((42L, 4, "store"), (answer.Count, answer.Kinds, answer.Basis.Source));
        Assert.Equal((Milliseconds(-Hour), 1L), (answer.Errors[2].FirstMs, answer.Errors[2].PreviousCount));
        Assert.Equal(Milliseconds(7 * Hour), answer.Errors[0].LastMs);
        Assert.Equal(24, answer.Errors[3].Trend.Sum());
    }

    [Fact]
    public async Task An_error_of_a_units_instance_is_also_found_by_the_id_that_it_had_under_its_job()
    {
        var store = OpenStore();
        foreach (var unit in new[] { "init.scope", "db@main.service" })
            Push(store, $$"""{"job":"journal","unit":"{{unit}}"}""", (60, "ERROR denied"));
        await using var rig = await JoinAsync("a", store);
        var former = (await GetAsync(rig, Day)).Errors.Single(kind => kind.Service == "journal").Id;

        var found = await GetAsync(rig, $"{Day}&id={former}&filter=unit!=init.scope");

        Assert.Equal("db@main.service", Assert.Single(found.Errors).Service);
    }

    [Fact]
    public async Task The_units_of_a_journal_are_services_unless_their_names_come_and_go()
    {
        var store = OpenStore();
        foreach (var unit in new[] { "nginx.service", "cron.service", "session-7.scope", "sshd@12.service" })
            Push(store, $$"""{"job":"journal","unit":"{{unit}}"}""", (60, "ERROR denied"));
        Push(store, """{"app":"api","unit":"api.service"}""", (60, "ERROR denied"));
        await using var rig = await JoinAsync("a", store);

        Assert.Equal(["api 1", "cron.service 1", "journal 2", "nginx.service 1"], await ListAsync(""));
        Assert.Equal(["nginx.service 1"], await ListAsync("service=nginx.service"));
        Assert.Equal(["cron.service 1", "journal 2", "nginx.service 1"], await ListAsync("service=journal"));

        async Task<IEnumerable<string>> ListAsync(string filter) => (await GetAsync(rig, $"{Day}&filter={filter}"))
            .Errors.Select(one => $"{one.Service} {one.Count}").Order(StringComparer.Ordinal);
    }

    [Fact]
    public async Task The_tasks_of_a_swarm_service_are_one_service()
    {
        var store = OpenStore();
        var one = new string('a', 25);
        var other = new string('b', 25);
        string[] names = [$"shop_api.1.{one}", $"shop_api.2.{other}", $"agent.{one}.{other}", "db.1.eu"];
        foreach (var name in names) Push(store, $$"""{"container":"{{name}}"}""", (60, "ERROR denied"));
        await using var rig = await JoinAsync("a", store);

        var all = (await GetAsync(rig, Day)).Errors;
        var chosen = Assert.Single((await GetAsync(rig, $"{Day}&filter=service=shop_api")).Errors);

        Assert.Equal(
            ["agent 1", "db.1.eu 1", "shop_api 2"],
            all.Select(kind => $"{kind.Service} {kind.Count}").Order(StringComparer.Ordinal));
        Assert.Equal(2, (await FindAsync(rig, $"error_kind={chosen.Id}")).Count);
    }

    [Fact]
    public async Task A_kind_that_begins_with_the_stored_lines_is_not_new()
    {
        var store = OpenStore();
        Push(store, Api, (Hour, "INFO started"), (Hour + 60, "ERROR early"), (3 * Hour, "ERROR late"));
        await using var rig = await JoinAsync("a", store);

        var answer = await GetAsync(rig, Day);

        Assert.Equal(["late new", "early "], answer.Errors.Select(one => $"{one.Title} {one.Change}"));
        Assert.Equal(Milliseconds(Hour), answer.StoredFromMs);
    }

    [Fact]
    public async Task The_command_lists_kinds_and_shows_the_latest_entry_of_one_with_its_hosts_and_first_time()
    {
        var store = OpenStore();
        Push(store, """{"app":"api","host":"web-1"}""", Trace(-90 * Hour, "IOException", 7));
        Push(store, """{"app":"api","host":"web-2"}""", Trace(60, "IOException", 99));
        Push(store, """{"app":"web"}""", (1, "ERROR \e]0;title\a no page"));
        await using var rig = await JoinAsync("a", store);

        var rows = (await RunErrorsAsync(rig, 0, "service=api", "--since", $"{Sent}", "--json")).TrimEnd().Split('\n');
        var row = JsonNode.Parse(Assert.Single(rows))!;
        var list = await RunErrorsAsync(rig, 0, "--since", $"{Sent}");
        var details = await RunErrorsAsync(rig, 0, $"{row["id"]}");

        Assert.Equal("api 1", $"{row["service"]} {row["count"]}");
        Assert.Matches($"{row["id"]} +api +1 .*IOException: closed at shop.Store.open\n", list);
        Assert.DoesNotContain("\e", list, StringComparison.Ordinal);
        Assert.Contains("web-1 (1), web-2 (1)", details, StringComparison.Ordinal);
        Assert.Contains("2023-11-11T04:13:20Z", details, StringComparison.Ordinal);
        Assert.EndsWith("closed\n    at shop.Store.open(Store.java:99)\n", details, StringComparison.Ordinal);
        Assert.Empty(await RunErrorsAsync(rig, 1, "0123456789ab"));
        Assert.Empty(await RunErrorsAsync(rig, 1, "servce=api", "--since", $"{Sent}"));
        Assert.Contains("servce=api", Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_cannot_take_part_makes_the_result_partial()
    {
        var store = OpenStore();
        Push(store, Api, (1, "ERROR no cart"));
        await using var a = await JoinAsync("a", store);
        await using var old = await ClusterRig.StartAsync("old", LinksOf("old"), searches: false);
        await a.UntilAsync("/api/v1/nodes", nodes => nodes.GetArrayLength() == 2);

        Assert.Contains("no cart", await RunErrorsAsync(a, 2, "--since", $"{Sent}"), StringComparison.Ordinal);
        Assert.Contains("node old", Assert.Single((await GetAsync(a, Day)).Basis.Searched!.Missing));
    }

    /// <summary>The pushes are large enough to have an index, which sees no error in two of them.</summary>
    [Fact]
    public async Task A_trace_is_joined_across_pushes_and_stays_a_warning_under_a_warning()
    {
        var store = OpenStore();
        var error = Trace(10, "IOException", 7);
        var warning = Trace(20, "SQLException", 7, "WARN");
        Push(store, Api, [.. CreateNoise(9), .. error[..2]]);
        Push(store, Api, [error[2], .. CreateNoise(11)]);
        Push(store, Api, [.. CreateNoise(19), warning[0]]);
        Push(store, Api, [.. warning[1..], .. CreateNoise(21)]);
        Push(store, """{"app":"api","level":"error"}""", Trace(30, "IOException", 8)[..1]);
        Push(store, Api, Trace(30, "IOException", 8)[1..]);
        await using var rig = await JoinAsync("a", store);

        var kind = Assert.Single((await GetAsync(rig, Day)).Errors);
        var ofWarnings = Assert.Single((await GetAsync(rig, $"{Day}&filter=level=warn")).Errors);

        Assert.Equal(("java.io.IOException: closed at shop.Store.open", 2L), (kind.Title, kind.Count));
        Assert.Equal("java.io.SQLException: closed at shop.Store.open", ofWarnings.Title);
    }

    [Fact]
    public async Task A_trace_that_a_routine_line_announces_is_no_error_and_one_by_itself_is()
    {
        var store = OpenStore();
        var announced = Trace(2, "SQLException", 7, "INFO");
        Push(store, Api, [.. CreateNoise(1), .. announced, .. CreateNoise(3), .. Trace(4, "IOException", 7)[1..]]);
        await using var rig = await JoinAsync("a", store);

        var kind = Assert.Single((await GetAsync(rig, Day)).Errors);

        Assert.Equal("java.io.IOException: closed at shop.Store.open", kind.Title);
    }

    [Fact]
    public async Task A_search_finds_the_entries_of_a_kind_and_a_field_of_the_same_name_still_works()
    {
        var store = OpenStore();
        Push(store, Api, [.. Trace(-9 * Hour, "IOException", 1), .. Trace(1, "IOException", 2)]);
        Push(store, Api, [.. Trace(2, "SQLException", 3), .. Trace(3, "IOException", 4)]);
        Push(store, Api, (4, "error_kind=Timeout"), (5, "error_kind=0123456789ab"));
        await using var rig = await JoinAsync("a", store);
        var term = $"error_kind={(await GetAsync(rig, Day)).Errors.Single(kind => kind.Count == 2).Id}";

        var counts = await rig.GetAsync($"/api/v1/logs/counts?filter={term}");

        Assert.Equal(3, counts.GetProperty("lines").GetInt32());
        Assert.Equal(["order 4 failed", "order 2 failed"], await FindAsync(rig, $"{term}&limit=2"));
        Assert.Equal(["order 1 failed"], await FindAsync(rig, $"{term}&limit=1&direction=forward"));
        Assert.Equal(3, (await FindAsync(rig, $"{term} Store.java:2&entries=true")).Count);
        Assert.Single(await FindAsync(rig, "error_kind=Timeout"));
        Assert.Single(await FindAsync(rig, "error_kind=\"0123456789ab\""));
    }

    [Fact]
    public async Task Stored_errors_of_another_tenant_affect_no_row_count_or_time()
    {
        var store = OpenStore();
        foreach (var (tenant, at) in new[] { ("ours", Sent), ("theirs", Sent - Second), ("theirs", Sent + Second) })
        {
            store.Add(tenant, new PushDecoder(Labels).DecodeJson(Encoding.UTF8.GetBytes(
                $$"""{"streams":[{"stream":{{Api}},"values":[["{{at}}","ERROR unpaid by={{tenant}}"]]}]}""")));
        }

        await using var rig = await JoinAsync("a", store);
        var all = await GetAsync(rig, Day);

        var ours = await GetAsync(rig, $"{Day}&tenant=ours&id={all.Errors[0].Id}");

        Assert.Equal(["ours", "theirs"], all.Errors.Select(one => one.Tenant).Order());
        Assert.Equal((1L, Milliseconds(0)), (Assert.Single(ours.Errors).Count, ours.StoredFromMs!.Value));
        Assert.DoesNotContain("theirs", JsonText.Write(ours), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_without_a_store_takes_a_live_sample_of_the_tenant()
    {
        await using var rig = await JoinAsync("a", null);
        await rig.ApplyAsync(("loki", Always(204)));
        using var patience = new CancellationTokenSource(Signals.Patience);
        ErrorsAnswer answer;
        do
        {
            var asking = GetAsync(rig, "tenant=ours&seconds=1");
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
            while (!asking.IsCompleted && await pace.WaitForNextTickAsync(patience.Token))
                foreach (var tenant in new[] { "theirs", "ours" }) await rig.SendAsync(tenant, $"ERROR {tenant}");
            answer = await asking;
        }
        while (answer.Count < 2);

        var kind = Assert.Single(answer.Errors);
        Assert.Equal(("ours", "", "live"), (kind.Title, kind.Change, answer.Basis.Source));
        Assert.Null(rig.Delivery.Stored);
    }

    [Fact]
    public async Task A_search_by_kind_finds_entries_that_wait_in_the_spool()
    {
        var store = OpenStore();
        Push(store, """{"job":"test"}""", (1, "ERROR order 1 failed"));
        await using var rig = await JoinAsync("a", store);
        await SendAsync(rig, 503, "ours", "ERROR order 2 failed", "ERROR no cart");
        var id = Assert.Single((await GetAsync(rig, Day)).Errors).Id;

        Assert.Equal(["order 1 failed", "order 2 failed"], await FindAsync(rig, $"error_kind={id}"));
    }

    [Fact]
    public async Task A_service_with_too_many_kinds_hides_no_other_and_all_errors_are_counted()
    {
        var store = OpenStore();
        const int flood = ErrorGrouping.KindsMax + 500;
        Push(store, Api, [.. Enumerable.Range(0, flood).Select(i => (1, $"ERROR Step{i}Exception"))]);
        Push(store, """{"app":"web"}""", (2, "ERROR no page"));
        await using var rig = await JoinAsync("a", store);

        var answer = await GetAsync(rig, Day);

        Assert.Equal((flood + 1L, ErrorGrouping.KindsMax), (answer.Count, answer.Kinds));
        Assert.Equal("web", answer.Errors[0].Service);
    }

    [Theory]
    [InlineData("logs/errors?id=12")]
    [InlineData("logs/errors?limit=0")]
    [InlineData("logs/errors?id=0123456789ab&filter={app=\"a\"}")]
    [InlineData("logs?filter=error_kind=0123456789ab error_kind=0123456789ac")]
    [InlineData("logs/patterns?filter=error_kind=0123456789ab")]
    [InlineData("tail?selector=error_kind=0123456789ab")]
    public async Task Invalid_parameters_are_rejected(string path)
    {
        await using var rig = await JoinAsync("a", null);

        using var answer = await rig.Admin.Client.GetAsync($"/api/v1/{path}");

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
    }

    private static (int At, string Line)[] Trace(int at, string type, int line, string level = "ERROR") =>
    [
        (at, $"08:00:00 {level} order {line} failed"), (at, $"java.io.{type}: closed"),
        (at, $"\tat shop.Store.open(Store.java:{line})"),
    ];

    private static IEnumerable<(int At, string Line)> CreateNoise(int at)
    {
        var random = new Random(at);
        return Enumerable.Range(0, 200).Select(_ => (at, $"08:00:00 INFO served {random.GetHexString(64)}"));
    }

    private static long Milliseconds(int seconds) => Sent / 1_000_000 + seconds * 1000L;

    private static async Task<ErrorsAnswer> GetAsync(ClusterRig rig, string query) =>
        JsonText.Read<ErrorsAnswer>(await rig.Admin.Client.GetByteArrayAsync($"{ErrorRoutes.Path}?{query}"));

    /// <returns>The lines without their header.</returns>
    private static async Task<List<string>> FindAsync(ClusterRig rig, string query)
    {
        var answer = await rig.GetAsync($"/api/v1/logs?filter={query}");
        var lines = answer.GetProperty("lines").EnumerateArray();
        return [.. lines.Select(line => $"{line.GetProperty("line")}".Split("ERROR ")[^1])];
    }

    private async Task<string> RunErrorsAsync(ClusterRig rig, int exitCode, params string[] arguments)
    {
        Output.GetStringBuilder().Clear();
        var code = await InvokeAsync([ErrorsCommand.Create()], ["errors", .. arguments, "--addr", Address(rig)]);
        Assert.True(code == exitCode, $"exit code {code}: {Output}{Errors}");
        return Output.ToString();
    }

    private ClusterLinks LinksOf(string node) => new(_network.Join(node)) { Name = node };

    private Task<ClusterRig> JoinAsync(string node, LogStore? store) =>
        ClusterRig.StartAsync(node, LinksOf(node), store: store is null ? null : new StoreSearch(store, Labels));
}
