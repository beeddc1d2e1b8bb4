using System.CommandLine;
using System.Text;
using System.Text.Json;
using Weir.Node.Deliver.Store;
using Weir.Node.Fleet.Cluster;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Search;

/// <summary>Searches show whole entries, although their lines were stored separately.</summary>
[Trait("Kind", "Slow")]
public sealed class EntrySearchTests : SearchTrial
{
    private const string Failed = "12:00:01 ERROR charge failed";
    private const string Retried = "12:00:03 WARN retrying";
    private const string Thrown = "java.lang.IllegalStateException: no stock";
    private const string Frame = "\tat shop.Cart.pay(Cart.java:1)";
    private const string Cause = "Caused by: java.io.IOException: disk";
    private const string Error = $"{Failed} / {Thrown} / {Frame} / {Cause}";
    private const string Warning = $"{Retried} / {Thrown} / {Frame}";

    private static readonly string[] Story =
        ["12:00:00 INFO started", Failed, Thrown, Frame, Cause, Retried, Thrown, Frame, "12:00:04 INFO done"];

    [Theory]
    [InlineData("level=error", Error)]
    [InlineData("level=warn", Warning)]
    [InlineData("Cart", $"{Warning} | {Error}")]
    [InlineData("Cart&direction=forward", $"{Error} | {Warning}")]
    [InlineData("shop|stock|disk&limit=1", Warning)]
    [InlineData("shop|stock|disk&limit=2", $"{Warning} | {Error}")]
    [InlineData("level=error Cart", Error)]
    [InlineData("Cart -retrying", Error)]
    [InlineData("level=info", "12:00:04 INFO done | 12:00:00 INFO started")]
    public async Task A_match_shows_its_entry_once_wherever_the_pushes_are_cut(string query, string expected)
    {
        var store = OpenStore();
        for (var size = 1; size <= Story.Length; size++)
        {
            foreach (var push in Story.Index().Chunk(size).Reverse())
                Store(store, new { app = $"a{size}" }, [.. push]);
        }

        await using var rig = await StartAsync(store);

        for (var size = 1; size <= Story.Length; size++)
            Assert.Equal(expected, await FindAsync(rig, $"service=a{size} {query}"));
    }

    [Fact]
    public async Task Counts_and_plain_searches_stay_per_line_and_an_entry_has_its_level_once()
    {
        var store = OpenStore();
        Store(store, new { app = "a" }, [.. Story.Index()]);
        await using var rig = await StartAsync(store);

        var counts = await rig.GetAsync("/api/v1/logs/counts?filter=level=error");
        var plain = (await rig.GetAsync("/api/v1/logs?filter=Cart")).GetProperty("lines");

        Assert.Equal(1, counts.GetProperty("lines").GetInt32());
        Assert.Equal([Frame, Frame], plain.EnumerateArray().Select(line => line.GetProperty("line").GetString()));
        Assert.False(plain[0].TryGetProperty("entry", out _));
        Assert.Equal($"a: {Failed}", await LogsAsync(rig, 0, "level=error"));
    }

    [Fact]
    public async Task A_level_label_does_not_separate_streams()
    {
        var store = OpenStore();
        Store(store, new { unit = "u", level = "error" }, (1, Failed));
        Store(store, new { unit = "u", level = "info" }, (0, "started"), (2, Thrown), (3, Frame));
        Store(store, new { unit = "u", level = "crit" }, (4, Cause));
        await using var rig = await StartAsync(store);

        Assert.Equal(Error, await FindAsync(rig, "level=error"));
        Assert.Equal(Error, await FindAsync(rig, "level=error Cart"));
        Assert.Equal("started", await FindAsync(rig, "level=info"));
    }

    [Fact]
    public async Task Stdout_and_stderr_are_joined_separately_as_labels_and_as_metadata()
    {
        var store = OpenStore();
        Store(store, new { app = "a", stream = "stderr" }, (0, Failed), (2, Frame));
        Store(store, new { app = "a", stream = "stdout" }, (1, Retried), (3, "  item"));
        StoreValues(store, new { app = "b" }, new[] { Failed, Retried, Frame, "  item" }.Select((line, i) =>
            new object[] { $"{Sent + i}", line, new { stream = i % 2 == 0 ? "stderr" : "stdout" } }));
        await using var rig = await StartAsync(store);

        Assert.Equal($"{Failed} / {Frame}", await FindAsync(rig, "service=a level=error"));
        Assert.Equal($"{Failed} / {Frame}", await FindAsync(rig, "service=b level=error"));
        Assert.Equal($"{Retried} /   item", await FindAsync(rig, "service=b item"));
    }

    [Fact]
    public async Task A_pause_ends_an_entry()
    {
        var store = OpenStore();
        Push(store, """{"app":"a"}""", (0, Failed), (1, Frame), (9, "  much later"));
        await using var rig = await StartAsync(store);

        Assert.Equal($"  much later | {Failed} / {Frame}", await FindAsync(rig, ""));
    }

    [Fact]
    public async Task An_entry_may_begin_in_the_store_and_end_in_the_spool()
    {
        var store = OpenStore();
        Store(store, new { job = "test" }, (-2, Failed), (-1, Thrown));
        await using var rig = await StartAsync(store);
        await SendAsync(rig, 503, "", Frame, Cause);

        Assert.Equal(Error, await FindAsync(rig, "level=error"));
        Assert.Equal(Error, await FindAsync(rig, "disk"));
    }

    [Fact]
    public async Task An_entry_may_lie_on_two_nodes()
    {
        var (network, ofWriter, ofHost) = (new NodeNetwork(), OpenStore(), OpenStore());
        Store(ofWriter, new { job = "j", host = "h" }, [.. Story.Index().Take(3)]);
        Store(ofHost, new { job = "j", host = "h" }, [.. Story.Index().Skip(3)]);
        await using var writer = await ClusterRig.StartAsync(
            "w", new ClusterLinks(network.Join("w")) { Name = "w" }, store: new StoreSearch(ofWriter, Labels));
        await using var host = await ClusterRig.StartAsync(
            "h", new ClusterLinks(network.Join("h")) { Name = "h" }, store: new StoreSearch(ofHost, Labels));
        await writer.UntilAsync("/api/v1/nodes", nodes => nodes.GetArrayLength() == 2);

        Assert.Equal(Error, await FindAsync(writer, "level=error"));
        Assert.Equal($"{Warning} | {Error}", await FindAsync(writer, "Cart&node=h"));
    }

    [Theory]
    [InlineData("backward", "until", 1)]
    [InlineData("forward", "since", 0)]
    public async Task Pages_hold_whole_entries_and_skip_none(string direction, string bound, int offset)
    {
        const int entries = 120, frames = 150;
        var store = OpenStore();
        var lines = Enumerable.Range(0, entries).SelectMany(entry => Enumerable.Range(0, frames)
            .Select(frame => $"\tat shop.C{frame}.run(C.java:{entry})").Prepend($"{Failed} {entry}"));
        foreach (var push in lines.Index().Chunk(997)) Store(store, new { app = "a" }, push);
        await using var rig = await StartAsync(store);

        var (seen, pages, next) = (new HashSet<string>(), 0, "");
        for (var hasMore = true; hasMore; pages++)
        {
            var page = await rig.GetAsync($"/api/v1/logs?entries=true&filter=failed&direction={direction}{next}");
            Assert.All(Group(page), entry => Assert.Equal(frames + 1, entry.Count));
            seen.UnionWith(Group(page).Select(entry => entry[0]));
            hasMore = page.GetProperty("has_more").GetBoolean();
            next = $"&{bound}={Convert.ToInt64(page.GetProperty("last_match").GetString(), 10) + offset}";
        }

        Assert.Equal((entries, 2), (seen.Count, pages));
    }

    [Theory]
    [InlineData("disk", $"a: {Failed}|    {Thrown}|    {Frame}|    {Cause}")]
    [InlineData("Cart -n 1", $"a: {Retried}|    {Thrown}|    {Frame}")]
    [InlineData("INFO -n 1 --oldest", "a: 12:00:00 INFO started")]
    [InlineData("done -C 1", $"a- {Retried}|    {Thrown}|    {Frame}|a: 12:00:04 INFO done")]
    [InlineData("joined", "b: joined|    \tbefore")]
    public async Task The_command_prints_entries_top_down(string arguments, string expected)
    {
        var store = OpenStore();
        Store(store, new { app = "a" }, [.. Story.Index()]);
        Store(store, new { app = "b" }, (0, "joined\n\tbefore"));
        await using var rig = await StartAsync(store);

        Assert.Equal(0, await RunAsync(rig, ["logs", "--entries", .. arguments.Split(' ')]));

        var printed = Output.ToString().TrimEnd('\n').Split('\n');
        Assert.Equal(expected, string.Join('|', printed.Select(line => line[0] == ' ' ? line : line.Split(' ', 3)[2])));
    }

    [Fact]
    public async Task Json_marks_the_matches_and_the_exception_of_an_entry()
    {
        var store = OpenStore();
        Store(store, new { app = "a" }, [.. Story.Index()]);
        await using var rig = await StartAsync(store);

        await LogsAsync(rig, 0, "level=warn", "--entries", "--json");

        var lines = Output.ToString().TrimEnd('\n').Split('\n').Select(line => JsonElement.Parse(line)).ToList();
        Assert.Equal([false, true, true], lines.Select(line => line.TryGetProperty("is_context", out _)));
        Assert.Single(lines.Select(line => line.GetProperty("entry").GetString()).Distinct());
        Assert.Equal(Thrown, lines[0].GetProperty("exception").GetString());
    }

    [Fact]
    public async Task Follow_prints_the_entry_of_a_later_line()
    {
        await using var rig = await ClusterRig.StartAsync();
        await rig.ApplyAsync(("loki", new ScriptedPushClient()));
        using var stop = new CancellationTokenSource();
        using var shown = new SignallingWriter();
        var running = Root().Parse(["logs", "disk", "--entries", "-f", "-n", "0", "--addr", Address(rig)])
            .InvokeAsync(new InvocationConfiguration { Output = shown, Error = Errors }, stop.Token);
        await Signals.PollAsync("the tail", () => rig.Delivery.Taps.Open is not null);

        await rig.SendAsync("", Story);
        await shown.Changed.UntilAsync("the cause", () => shown.Text.Contains("disk\n", StringComparison.Ordinal));
        await stop.CancelAsync();

        Assert.Equal(0, await running);
        Assert.EndsWith(
            $"test: {Failed}\n    {Thrown}\n    {Frame}\n    {Cause}\n", shown.Text, StringComparison.Ordinal);
    }

    private static async Task<string> FindAsync(ClusterRig rig, string query)
    {
        var answer = await rig.GetAsync($"/api/v1/logs?entries=true&filter={query}");
        Assert.False(answer.GetProperty("searched").GetProperty("is_partial").GetBoolean());
        return string.Join(" | ", Group(answer).Select(entry => string.Join(" / ", entry)));
    }

    private static IEnumerable<List<string>> Group(JsonElement answer) => answer.GetProperty("lines").EnumerateArray()
        .GroupBy(line => line.GetProperty("entry").GetString(), line => line.GetProperty("line").GetString()!)
        .Select(entry => entry.ToList());

    private Task<ClusterRig> StartAsync(LogStore store) => ClusterRig.StartAsync(store: new StoreSearch(store, Labels));

    /// <param name="lines">With their microseconds after <see cref="SearchTrial.Sent"/>.</param>
    private void Store(LogStore store, object stream, params (int At, string Line)[] lines) =>
        StoreValues(store, stream, lines.Select(one => new object[] { $"{Sent + one.At * 1000L}", one.Line }));

    private void StoreValues(LogStore store, object stream, IEnumerable<object[]> values) => store.Add(
        StoreRoutes.DefaultTenant,
        new PushDecoder(Labels).DecodeJson(
            JsonSerializer.SerializeToUtf8Bytes(new { streams = new[] { new { stream, values } } })));
}
