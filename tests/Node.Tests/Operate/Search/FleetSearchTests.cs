using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Operate.Search;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Search;

public sealed class FleetSearchTests : SearchTrial
{
    private readonly NodeNetwork _network = new();

    [Fact]
    public async Task Lines_of_all_nodes_are_merged_by_time_each_once_and_an_older_node_is_named()
    {
        var (ofA, ofB) = (OpenStore(), OpenStore());
        Push(ofA, """{"job":"test"}""", (-3, "one"), (0, "both"), (1, "four"));
        Push(ofB, """{"job":"test"}""", (-2, "two"));
        await using var a = await JoinAsync("a", new StoreSearch(ofA, Labels));
        await using var b = await JoinAsync("b", new StoreSearch(ofB, Labels));
        await using var old = await ClusterRig.StartAsync("old", LinksOf("old"), searches: false);
        await a.UntilAsync("/api/v1/nodes", nodes => nodes.GetArrayLength() == 3);
        await SendAsync(b, 503, "", "both");

        Assert.Equal("a test: one | b test: two | b test [waiting]: both | a test: four", await LogsAsync(a, 2));
        Assert.Contains("partial: node old does not support this request", Errors.ToString(), StringComparison.Ordinal);
        Assert.Equal("b test: two", await LogsAsync(a, 0, "-both", "--node", "b"));
    }

    [Fact]
    public async Task Lines_in_a_writers_store_belong_to_the_host_that_their_labels_name()
    {
        var store = OpenStore();
        Push(store, """{"job":"j","host":"web-1.example.org","filename":"/a.log"}""", (1, "one"), (2, "two"));
        Push(store, """{"job":"j","host":"web-10"}""", (3, "three"));
        await using var writer = await JoinAsync("w", new StoreSearch(store, Labels));
        await using var host = await ClusterRig.StartAsync("web-1", LinksOf("web-1"));
        await writer.UntilAsync("/api/v1/nodes", nodes => nodes.GetArrayLength() == 2);

        Assert.Equal("web-1 j: one | web-1 j: two | w j: three", await LogsAsync(writer, 0));
        Assert.Equal("web-1 j: one | web-1 j: two", await LogsAsync(writer, 0, "--node", "web-1"));
        Assert.Equal("w j: three", await LogsAsync(writer, 0, "--node", "w"));
        Assert.Equal("web-1 j: one | web-1 j- two", await LogsAsync(writer, 0, "one", "-C", "1"));
        var counts = (await writer.GetAsync("/api/v1/logs/counts")).GetProperty("nodes").EnumerateArray();
        Assert.Equal(["web-1 2", "w 1"], counts.Select(one => $"{one.GetProperty("name")} {one.GetProperty("lines")}"));
        var found = await writer.GetAsync("/api/v1/logs?filter=tw&contains=true");
        Assert.Equal("/a.log", found.GetProperty("lines")[0].GetProperty("source").GetString());
    }

    [Theory]
    [InlineData(3)]
    [InlineData(40)]
    [InlineData(700)]
    public async Task Many_matches_have_the_context_that_grep_gives_them(int linesPerMatch)
    {
        var random = new Random(linesPerMatch);
        var lines = Enumerable.Range(0, 3000)
            .Select(number => $"n{number} {(random.Next(linesPerMatch) == 0 ? "hit" : "other")}").ToList();
        var store = OpenStore();
        Push(store, """{"job":"j"}""", [.. lines.Select((line, number) => (number - lines.Count, line))]);
        await using var node = await JoinAsync("a", new StoreSearch(store, Labels));

        var printed = await LogsAsync(node, 0, "hit", "-C", "2", "-n", "2000");

        var hits = lines.Index().Where(line => line.Item.Contains("hit")).Select(line => line.Index).ToHashSet();
        var expected = lines.Where((_, number) => Enumerable.Range(number - 2, 5).Any(hits.Contains));
        Assert.Equal(expected, printed.Split(" | ").Where(line => line.Contains(" n")).Select(line =>
            line[(line.IndexOf(" n", StringComparison.Ordinal) + 1)..]));
    }

    [Fact]
    public async Task A_slow_search_holds_up_no_other_request_and_ends_when_its_caller_leaves()
    {
        var store = new StuckStore();
        await using var rig = await JoinAsync("a", store);
        using var leave = new CancellationTokenSource();
        var asking = rig.Admin.Client.GetAsync("/api/v1/logs", leave.Token);
        await store.Began.Task.WaitAsync(Signals.Patience);

        await rig.GetAsync("/api/v1/nodes/a");
        await leave.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asking);
        await store.Ended.Task.WaitAsync(Signals.Patience);
    }

    [Fact]
    public async Task A_search_whose_time_is_over_answers_with_what_it_has()
    {
        await using var rig = await ClusterRig.StartAsync();
        await SendAsync(rig, 503, "", "waits");
        var store = new StuckStore();
        using var late = new CancellationTokenSource();

        var searching = new NodeSearch(rig.Spool, rig.Delivery, store, isCopy: false, TimeProvider.System).FindAsync(
            new LineQuery(LogFilter.All, 0, long.MaxValue), new SearchLines { Limit = 9 }, late.Token);
        await store.Began.Task.WaitAsync(Signals.Patience);
        await late.CancelAsync();
        var part = await searching;

        Assert.Equal("waits", Assert.Single(part.Lines!).Line);
        Assert.StartsWith("did not finish in 20 s", part.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_refuses_more_searches_than_its_limit_and_forgets_those_that_nobody_asks_for()
    {
        await using var rig = await ClusterRig.StartAsync();
        var (store, time) = (new StuckStore(), new ManualTime());
        await using var searches = new OpenSearches(
            new NodeSearch(rig.Spool, rig.Delivery, store, isCopy: false, time), rig.Metrics, time);
        var impatient = new CancellationToken(canceled: true);

        var errors = new List<string>();
        for (var id = 0UL; id <= SearchLimits.OpenMax; id++)
            errors.Add((await searches.AnswerAsync("a", new SearchLines { Search = id, Limit = 1 }, impatient)).Error);
        await store.Began.Task.WaitAsync(Signals.Patience);
        time.Advance(SearchLimits.UnaskedMax);

        Assert.Equal("node a already has 16 searches: try again", string.Concat(errors));
        Assert.Contains("weir_searches_total{outcome=\"refused\"} 1", rig.Metrics.Render(), StringComparison.Ordinal);
        await store.Ended.Task.WaitAsync(Signals.Patience);
    }

    private ClusterLinks LinksOf(string node) => new(_network.Join(node)) { Name = node };

    private Task<ClusterRig> JoinAsync(string node, ILineStore store) =>
        ClusterRig.StartAsync(node, LinksOf(node), store: store);

    /// <summary>Reads until it is cancelled.</summary>
    private sealed class StuckStore : ILineStore
    {
        public TaskCompletionSource Began { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public long Oldest => 0;

        public long FindOldest(string? tenant) => 0;

        public void VisitErrors(LineQuery query, Action<ErrorEntry> visit, CancellationToken cancel) =>
            Find(query, null!, cancel);

        public void Find(LineQuery query, NearestLines lines, CancellationToken cancel)
        {
            Began.TrySetResult();
            cancel.WaitHandle.WaitOne();
            Ended.TrySetResult();
            cancel.ThrowIfCancellationRequested();
        }

        public void Count(LineQuery query, LineCounts counts, CancellationToken cancel) => Find(query, null!, cancel);

        public void Visit(LineQuery query, LineVisitor visit, CancellationToken cancel) => Find(query, null!, cancel);
    }
}
