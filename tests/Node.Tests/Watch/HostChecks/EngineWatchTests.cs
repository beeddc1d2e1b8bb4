using Weir.Node.Tests.Collect.Docker;
using Weir.Node.Tests.Collect.Metrics.Exporters.Unix;
using Weir.Node.Watch.HostChecks.Containers;
using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Loops;
using Weir.Support;

namespace Weir.Node.Tests.Watch.HostChecks;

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

    [Fact]
    public async Task The_health_of_a_container_is_known_on_Podman_whose_list_omits_it()
    {
        await using var engine = await FakeEngine.StartAsync();
        engine.IsPodman = true;
        foreach (var result in "healthy starting unhealthy".Split(' ')) engine.Put(result)["HealthResult"] = result;

        await WatchAsync(engine, async watch =>
        {
            using var patience = new CancellationTokenSource(Signals.Patience);
            List<InstancePart>? instances = null;
            while (instances is null) instances = await watch.ListAsync(_ => false).WaitAsync(patience.Token);

            Assert.Equal(
                [ServiceCondition.Up, ServiceCondition.Starting, ServiceCondition.Unhealthy],
                instances.OrderBy(instance => instance.Name).Select(instance => instance.Condition));
            Assert.Equal("unhealthy", Assert.Single(watch.Read().Readings).Subject);

            await engine.EventAsync("health_status", "unhealthy", health: "starting");
            await engine.EventAsync("health_status", "healthy", health: "unhealthy");
            await Signals.PollAsync("both readings", () => watch.Read().Readings.Count == 2);
        });
    }

    [Fact]
    public async Task A_stop_counts_as_planned_once_the_engine_has_answered_again()
    {
        await using var engine = await FakeEngine.StartAsync();
        engine.Put("db");

        await WatchAsync(engine, async watch =>
        {
            await engine.EventAsync("stop", "db");
            await engine.EventAsync("die", "db", exitCode: "143");

            await Signals.PollAsync("the confirmation", () => watch.CopyRecord().Containers["db"].IsStopPlanned);
        });
    }

    [Theory]
    [InlineData("running", false)]
    [InlineData("stopping", true)]
    public async Task Systemd_tells_whether_the_host_is_shutting_down(string state, bool hasBegun)
    {
        using var host = new HostTree();
        using var systemd = new SystemdTests.ScriptedSystemd(host) { SystemState = state };

        var asking =
            SystemShutdown.MayHaveBegunAsync($"{host.Root}/run/dbus/system_bus_socket", new ManualTime(), default);

        Assert.Equal(hasBegun, await asking.WaitAsync(Signals.Patience));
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
