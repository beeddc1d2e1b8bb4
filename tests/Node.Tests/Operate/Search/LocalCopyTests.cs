using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Search;

public sealed class LocalCopyTests : SearchTrial
{
    private static readonly CopyRetention Decades = new(TimeSpan.FromDays(14_600));

    private readonly ScriptedPushClient _endpoint = new();

    [Theory]
    [InlineData("loki:3100", long.MaxValue, 2, "")]
    [InlineData("localhost:12345", long.MaxValue, 0, "")]
    [InlineData("localhost:12345", long.MaxValue, 2, "", "agent")]
    [InlineData("loki:3100", LocalCopy.DiskFreeMin - 1, 0, "weir_store_uncopied_lines_total{reason=\"disk_full\"} 4")]
    public async Task What_goes_to_two_destinations_is_copied_once_unless_the_store_gets_it_anyway_or_the_disk_is_full(
        string host, long diskFree, int copied, string metric, string role = "writer")
    {
        var store = OpenStore();
        await using var rig = await ClusterRig.StartAsync();
        var batch = new[] { "one"u8.ToArray(), "two"u8.ToArray() };
        await using (Follow(rig, store, new CopySettings(Decades, () => diskFree), role))
        {
            await ApplyAsync(rig, "loki.write.a", host);
            await ApplyAsync(rig, "loki.write.b", host);
            await SendAsync(rig, "loki.write.a", batch);
            await SendAsync(rig, "loki.write.b", batch);
            await DeliveredAsync(4);
        }

        Assert.Equal(copied, Count(store));
        Assert.Contains(metric, rig.Metrics.Render(), StringComparison.Ordinal);
    }

    [Fact]
    [Provokes("node.store_copy_incomplete")]
    [Trait("Kind", "Slow")]
    public async Task A_store_that_stands_still_holds_up_no_delivery()
    {
        const int lines = 48;
        var (store, random) = (OpenStore(), new Random(1));
        using var standing = new ManualResetEventSlim();
        await using var rig = await ClusterRig.StartAsync();
        var copy = Follow(rig, store, new CopySettings(Decades, () => standing.Wait(Signals.Patience) ? 1L << 40 : 0));
        await using (copy)
        {
            Assert.Null(copy.FindNote());
            await ApplyAsync(rig, "loki.write.a", "loki");
            for (var i = 0; i < lines; i++)
                await SendAsync(rig, "loki.write.a", [random.GetItems("0123456789abcdefghijklmnopqrstuv"u8, 600_000)]);
            await DeliveredAsync(lines);
            var before = copy.FindNote()!["count"];
            await SendAsync(rig, "loki.write.a", ["a quiet line"u8.ToArray()]);
            await DeliveredAsync(lines + 1);
            standing.Set();
            Assert.Equal(before, copy.FindNote()!["count"]);
        }

        var skipped = lines + 1 - Count(store);
        Assert.InRange(skipped, 1, lines - 1);
        Assert.Equal(("node.store_copy_incomplete", $"{skipped}"), (copy.FindNote()!.Code, copy.FindNote()!["count"]));
        Assert.Contains(
            $"uncopied_lines_total{{reason=\"behind\"}} {skipped}", rig.Metrics.Render(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(5, 1)]
    [InlineData(15, 2)]
    public async Task Lines_leave_the_copy_when_they_are_too_old_and_no_wait_holds_them(int waitMinutes, int kept)
    {
        var (store, time) = (OpenStore(), new ManualTime());
        var age = time.GetUtcNow() - DateTimeOffset.FromUnixTimeSeconds(Sent / Second);
        Push(store, """{"job":"a"}""", (60, "soon too old"));
        Push(store, """{"job":"a"}""", (3600, "stays"));
        var retention = new CopyRetention(age, Decades.Age, time.GetUtcNow().AddMinutes(waitMinutes));

        await using (new LocalCopy(store, new CopySettings(retention, () => 0), new(new RecordingLog(), new()), time))
            time.Advance(TimeSpan.FromMinutes(10));

        Assert.Equal(kept, Count(store));
    }

    [Theory]
    [InlineData("writer", true)]
    [InlineData("agent", false)]
    public async Task An_endpoint_feeds_the_store_only_on_a_node_that_pushes(string role, bool isFed)
    {
        await using var rig = await ClusterRig.StartAsync();
        await ApplyAsync(rig, "loki.write.a", "127.0.0.1:12345");
        var own = new OwnEndpoint(() => new Uri("http://127.0.0.1:12345/"), [role]);

        var feed = new StoreCoverage(OpenStore(), isCopy: false, rig.Delivery, own, () => []).Read();

        Assert.Equal((isFed, !isFed), (feed.IsEndpoint, feed.IsIdle));
    }

    [Fact]
    public void A_record_of_OpenTelemetry_is_read_as_a_line()
    {
        static byte[] Field(int number, byte[] content) => [(byte)(number << 3 | 2), (byte)content.Length, .. content];
        var request = Field(1, Field(2, Field(2, Field(5, Field(1, "a record"u8.ToArray())))));

        var push = LogFragments.ToPush("otelcol.exporter.otlp.a.logs", PushDecoder.Pack(request), Sent, Labels);

        var lines = new NearestLines(9, isForward: false);
        new PushScan(new LineQuery(LogFilter.All, 0, long.MaxValue), Labels, default).Find(push.Span, default, lines);
        Assert.Equal([(Sent, "a record")], lines.Lines.Select(line => (line.Timestamp, line.Text)));
    }

    [Fact]
    public async Task Copying_continues_after_an_unexpected_fault()
    {
        var store = OpenStore();
        await using var rig = await ClusterRig.StartAsync();
        var calls = 0;
        var settings = new CopySettings(
            Decades, () => Interlocked.Increment(ref calls) == 1 ? throw new FormatException() : long.MaxValue);
        await using (Follow(rig, store, settings))
        {
            await ApplyAsync(rig, "loki.write.a", "loki:3100");
            await SendAsync(rig, "loki.write.a", ["one"u8.ToArray()]);
            await DeliveredAsync(1);
            await SendAsync(rig, "loki.write.a", ["two"u8.ToArray()]);
            await Signals.PollAsync("the second line's turn", () => Volatile.Read(ref calls) == 2);
        }

        Assert.Equal(1, Count(store));
        Assert.Equal(1, rig.Metrics.Sum("weir_store_uncopied_lines_total"));
    }

    private static LocalCopy Follow(ClusterRig rig, LogStore store, CopySettings settings, string role = "writer")
    {
        var copy = new LocalCopy(store, settings, new NodeEvents(rig.Log, rig.Metrics), TimeProvider.System);
        copy.Follow(rig.Delivery, new OwnEndpoint(() => new Uri("http://127.0.0.1:12345/"), [role]));
        return copy;
    }

    private ValueTask ApplyAsync(ClusterRig rig, string destination, string host) => rig.Delivery.ApplyAsync(
        destination, new DestinationSettings
        {
            Endpoints =
                [new() { Name = "e", Host = host, Client = _endpoint, BatchWait = TimeSpan.FromMilliseconds(5) }],
        });

    private async Task SendAsync(ClusterRig rig, string destination, byte[][] lines)
    {
        using var inlet = rig.Delivery.ReceiverOf(destination).Open();
        var batch = new LogBatch();
        foreach (var line in lines) batch.Add(Sent, Labels.Of([new Label("job", "a")]), line, 0);
        await inlet.SendAsync(batch, default);
    }

    private async Task DeliveredAsync(int lines)
    {
        using var patience = new CancellationTokenSource(Signals.Patience);
        while (_endpoint.Pushes.Sum(push => push.Entries.Count) < lines) await Task.Delay(20, patience.Token);
    }

    private long Count(LogStore store)
    {
        var counts = new LineCounts(0, long.MaxValue, 1);
        new StoreSearch(store, Labels).Count(new LineQuery(LogFilter.All, 0, long.MaxValue), counts, default);
        return counts.Of(LineLevel.Unknown)[0];
    }
}
