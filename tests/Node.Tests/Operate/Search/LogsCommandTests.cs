using System.CommandLine;
using System.Text.Json;
using Weir.Node.Deliver.Store;
using Weir.Node.Tests.Fleet.Cluster;

namespace Weir.Node.Tests.Operate.Search;

[Trait("Kind", "Slow")]
public sealed class LogsCommandTests : SearchTrial
{
    [Theory]
    [InlineData("timeout", "web: GET /cart Timeout | db: timeout \\x1b[2J | test [waiting]: a timeout that waits")]
    [InlineData("timeout -health -nginx -cart service!=db", "test [waiting]: a timeout that waits")]
    [InlineData("timeout --limit 1", "test [waiting]: a timeout that waits")]
    [InlineData("--tenant acme", "test [waiting]: first | test [waiting]: a timeout that waits")]
    [InlineData("--since 2023-11-14T22:13:12Z --until 2023-11-14T22:13:13Z", "web: GET /cart Timeout")]
    [InlineData("level=error", "web: failed")]
    [InlineData("cart --context 1", "web- start | web: GET /cart Timeout | web- failed")]
    [InlineData("{service_name=\"web\"}|~\"start|last\" --context 1",
        "web: start | web- GET /cart Timeout | -- | web- GET /health | web: last")]
    [InlineData("fail --contains", "web: failed")]
    [InlineData("-v health -i get", "web: GET /cart Timeout")]
    [InlineData("get health -v", "web: GET /cart Timeout")]
    [InlineData("-v health -v cart -v start -v last app=web", "web: failed")]
    [InlineData("get -n 1", "web: GET /health")]
    [InlineData("cart -C 1", "web- start | web: GET /cart Timeout | web- failed")]
    [InlineData("failed -info -n=5 -v=2 -timezone -contains", "web: failed")]
    [InlineData("--since 1699999992 --until 1699999993000", "web: GET /cart Timeout")]
    [InlineData("get --until 2023-11-14T17:13:13 --timezone -05:00", "web: GET /cart Timeout")]
    public async Task Lines_of_the_store_and_of_the_spool_are_found_oldest_first(string arguments, string expected)
    {
        await using var rig = await StartAsync();

        Assert.Equal(expected, await LogsAsync(rig, 0, arguments.Split(' ')));
    }

    [Theory]
    [InlineData(1, "timeout --since 1h", "")]
    [InlineData(2, "\"open", "filter: parse error at line 1, col 1: expected a closing \"")]
    [InlineData(2, "--since soon", "since=soon is neither a duration")]
    [InlineData(2, "--since 1h --until 2h", "since must be earlier than until")]
    [InlineData(2, "--limit 10001", "from 1 to 10000")]
    [InlineData(2, "--node nobody", "node nobody not found")]
    [InlineData(2, "--sinse 1h", "did you mean --since?")]
    [InlineData(2, "--follow --until 1h", "--follow cannot be combined")]
    [InlineData(1, "fail", "")]
    [InlineData(1, "fail -n1 -C1", "-n1 is not an option: it excludes lines with the word n1. Did you mean -n 1?")]
    [InlineData(1, "fail -n1 -C12", "Did you mean -C 12?")]
    [InlineData(2, "fail -n", "-n needs a number")]
    [InlineData(2, "-C fail", "-C needs a number, found fail")]
    [InlineData(2, "fail --since --json", "--since needs a value")]
    [InlineData(2, "-f -C 1", "--follow cannot be combined")]
    [InlineData(2, "-v", "-v needs a term")]
    [InlineData(2, "-v {}", "-v does not apply to LogQL")]
    [InlineData(2, "--timezone Mars", "--timezone Mars is unknown")]
    public async Task Exit_codes_are_those_of_grep(int code, string arguments, string error)
    {
        await using var rig = await StartAsync();

        Assert.Empty(await LogsAsync(rig, code, arguments.Split(' ')));
        Assert.Contains(error, Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task After_two_dashes_the_short_options_are_exclusions()
    {
        await using var rig = await ClusterRig.StartAsync();
        await SendAsync(rig, 503, "acme", "line v", "line f", "line n", "line kept");

        await Root().Parse(["logs", "--addr", Address(rig), "--", "-v", "line", "-f", "-n"])
            .InvokeAsync(new InvocationConfiguration { Output = Output, Error = Errors });

        Assert.EndsWith("line kept", Assert.Single(Output.ToString().Trim().Split('\n')), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Json_has_an_object_a_line_and_a_refused_line_says_so()
    {
        await using var rig = await ClusterRig.StartAsync();
        await SendAsync(rig, 400, "acme", "level=warn too old");

        await LogsAsync(rig, 0, "old", "--json");

        var line = JsonElement.Parse(Output.ToString());
        Assert.Equal(
            $"{Sent} a acme refused warn test",
            string.Join(' ', "timestamp node tenant state level service".Split(' ').Select(one =>
                line.GetProperty(one))));
    }

    [Fact]
    public async Task A_node_that_keeps_nothing_says_how_it_could()
    {
        await using var rig = await ClusterRig.StartAsync();

        await LogsAsync(rig, 1);

        Assert.Contains("--store.copy", Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Follow_goes_on_with_new_lines_and_prints_each_once()
    {
        await using var rig = await StartAsync();
        using var stop = new CancellationTokenSource();
        using var shown = new SignallingWriter();
        var running = Root().Parse(["logs", "waits", "--follow", "--addr", Address(rig)]).InvokeAsync(
            new InvocationConfiguration { Output = shown, Error = Errors }, stop.Token);
        await shown.Changed.UntilAsync("the last line", () =>
            shown.Text.Contains("that waits", StringComparison.Ordinal));

        await rig.SendAsync("acme", "another one waits", "not this");
        await shown.Changed.UntilAsync("the next", () => shown.Text.Contains("another", StringComparison.Ordinal));
        await rig.SendAsync("acme", "the last waits");
        await shown.Changed.UntilAsync("the third", () =>
            shown.Text.Contains("last waits\n", StringComparison.Ordinal));
        await stop.CancelAsync();

        Assert.Equal((0, 3), (await running, shown.Text.Count(letter => letter == '\n')));
    }

    [Fact]
    public async Task Counts_have_each_line_once_by_level_time_and_label()
    {
        await using var rig = await StartAsync();

        var counts = await rig.GetAsync("/api/v1/logs/counts?until=2023-11-14T22:14:10Z");

        Assert.Equal((8, 1000, 60), (Number("lines"), Number("step_ms"), Number("buckets")));
        Assert.Equal(1, counts.GetProperty("levels").GetProperty("error")[3].GetInt32());
        Assert.Contains("service_name web 5 1", counts.GetProperty("labels").EnumerateArray()
            .Select(label => string.Join(' ', label.EnumerateObject().Select(field => field.Value))));
        Assert.Equal(6, (await rig.GetAsync("/api/v1/logs/counts?spool=false")).GetProperty("lines").GetInt32());
        int Number(string name) => counts.GetProperty(name).GetInt32();
    }

    private async Task<ClusterRig> StartAsync()
    {
        var store = OpenStore();
        Push(store, """{"app":"web"}""", (-9, "start"), (-8, "GET /cart Timeout"), (-6, "GET /health"), (-5, "last"));
        Push(store, """{"app":"web","level":"error"}""", (-7, "failed"));
        Push(store, """{"job":"db"}""", (-4, "timeout \u001b[2J"));
        var rig = await ClusterRig.StartAsync(store: new StoreSearch(store, Labels));
        await SendAsync(rig, 503, "acme", "first", "a timeout that waits");
        return rig;
    }
}
