using Weir.Node.HostChecks.Containers;
using Weir.Node.Tests.Docker;
using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Actors;
using Weir.Support;

namespace Weir.Node.Tests.HostChecks;

public sealed class EngineWatchTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-record-");
    private readonly SkippingTime _time = new();

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_restart_of_Weir_neither_repeats_nor_prolongs_old_crashes()
    {
        await using var engine = await FakeEngine.StartAsync();
        await engine.EventAsync("die", "web", exitCode: "1");
        await WatchAsync(engine, watch => Signals.PollAsync("the crash", () => watch.Read().Readings.Count == 1));
        _time.Skip(TimeSpan.FromMinutes(5));
        await engine.EventAsync("die", "db", exitCode: "1");

        await WatchAsync(engine, async watch =>
        {
            await Signals.PollAsync("the second crash", () => watch.Read().Readings.Count == 2);
            Assert.Equal([1, 1], watch.Read().Readings.Select(reading => reading.Value));
            _time.Skip(TimeSpan.FromMinutes(5));
            Assert.Empty(watch.Read().Unsettled);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_file_tells_what_has_not_come_back_and_its_damage_is_reported(bool isDamaged)
    {
        await using var engine = await FakeEngine.StartAsync();
        engine.Put("db", labels: ("com.docker.compose.service", "db"));
        await WatchAsync(engine, _ => Task.CompletedTask);
        engine.Put("db", "exited", labels: ("com.docker.compose.service", "db"))["Status"] = "Exited (255) just now";
        if (isDamaged) await File.AppendAllTextAsync(Assert.Single(_folder.GetFiles()).FullName, "x");

        await WatchAsync(engine, watch =>
        {
            _time.Skip(TimeSpan.FromMinutes(2));
            var report = watch.Read();
            Assert.Equal((isDamaged, isDamaged), (Assert.Single(report.Readings).IsUnknown, report.Gaps.Count > 0));
            return Task.CompletedTask;
        });
    }

    [Fact]
    public async Task A_restart_of_the_engine_does_not_prolong_old_crashes()
    {
        var time = new SkippingTime();
        using var stop = new CancellationTokenSource();
        await using var engine = await FakeEngine.StartAsync();
        await engine.EventAsync("die", "web", exitCode: "1");
        var watch = new EngineWatch(engine.Host, new HttpClientOptions(), new Signal(), time);
        var running = watch.RunAsync(stop.Token);
        await Signals.PollAsync("the crash", () => watch.Read().Readings.Count == 1);
        time.Skip(TimeSpan.FromMinutes(8));
        engine.FailWith = 500;
        await engine.BreakEventsAsync();
        await Signals.PollAsync("the outage", () => watch.Read().Gaps.Count == 1);
        engine.FailWith = 0;
        await Signals.PollAsync("the engine's return", () => watch.Read().Gaps.Count == 0);
        Assert.Contains(HostCheck.Crashes, watch.Read().Unsettled);

        time.Skip(TimeSpan.FromMinutes(2));

        Assert.Equal(new HostReport { CheckedPlatforms = { PlatformKind.Containers } }, watch.Read());
        await stop.CancelAsync();
        await Task.WhenAny(running);
    }

    private async Task WatchAsync(FakeEngine engine, Func<EngineWatch, Task> check)
    {
        using var stop = new CancellationTokenSource();
        var watch = new EngineWatch(engine.Host, new HttpClientOptions(), new Signal(), _time, _folder.FullName);
        var running = watch.RunAsync(stop.Token);
        try
        {
            await Signals.PollAsync("the connection", () => watch.HasConnected);
            await check(watch);
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAny(running);
        }
    }
}
