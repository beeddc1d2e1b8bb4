using System.Buffers.Binary;
using System.Globalization;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Tests.Collect.Docker;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers.Soak;

/// <summary>A host and a writer under a <see cref="ChurnLoad"/> of one round per second, with reloads, outages and
/// storms.</summary>
[Needs(Need.Namespaces)]
public sealed class SoakTests(ITestOutputHelper output)
{
    /// <summary>The state of a tenant expires after 10 to 11 idle minutes, so everything grows until then.</summary>
    private const int WarmUpRounds = 13 * 60;

    /// <summary>A shorter run checks only delivery, alerts and sampling.</summary>
    private const int JudgedRoundsMin = 30 * 60;

    /// <summary>Long enough for a tenant to expire before it returns, and within the warm-up.</summary>
    private const int NamePeriod = 12 * 60;

    /// <summary>The shared pool keeps up to 20 MiB of a storm's buffers for over a minute, which would hide a leak or
    /// pass for one. So only the last cycle before the next storm is judged.</summary>
    private const int CyclesPerStorm = 3;

    /// <summary>Each thread keeps about 0.4 MB of pooled buffers, and the number of threads varies by ten. Under memory
    /// pressure, the pool releases them after every full collection.</summary>
    private const string MemoryPressure = "DOTNET_GCHighMemPercent=1";

    /// <summary>The buffers of ten threads, and young garbage.</summary>
    private const int ResidentNoise = 8 << 20;

    // What a round of new names leaves behind by design. docs/contributing/testing.md lists the limits.
    private const int PositionsHeap = 1500, ServicesAndRoutesHeap = 3000;
    private const int OutcomesHeap = 1000, ErrorKindsHeap = 1000;
    private const int PositionRows = 500, StreamAndLedgerRows = 1100;

    private static readonly string[] Reports =
        ["/api/v1/series?seconds=1", "/api/v1/logs/errors?source=live&seconds=1"];

    private static readonly int Rounds = Environment.GetEnvironmentVariable("WEIR_SOAK_SECONDS") is { Length: > 0 } set
        ? int.Parse(set, CultureInfo.InvariantCulture) : TrialFleet.IsLong ? 30 * 60 : 12;

    /// <summary>Each cycle has a reload of both nodes, an outage of one endpoint and four samples.</summary>
    private static readonly int CycleRounds = Rounds < 60 ? 12 : 52;

    private enum Run
    {
        NewNames,

        /// <summary>Retention explains no growth at all.</summary>
        ReturningNames,

        /// <summary>Returning names, with the collector as users have it. No probe forces a collection, so this run
        /// follows resident memory instead of the heap.</summary>
        ShippedSettings,
    }

    [Fact]
    public Task Resources_level_off_and_every_line_arrives_while_names_come_and_go()
    {
        var runs = Rounds > NamePeriod ? Enum.GetValues<Run>() : [Run.NewNames];
        return Task.WhenAll(runs.Select(run => TrialFleet.TryAsync(output, fleet => SoakAsync(fleet, run), $"{run}")));
    }

    private static async Task SoakAsync(TrialFleet fleet, Run run)
    {
        var namesReturn = run != Run.NewNames;
        await using var engine = await FakeEngine.StartAsync();
        using var receiver = new WebhookSink();
        using var metrics = new WebhookSink();
        if (run != Run.ShippedSettings) fleet.Variables.Add(MemoryPressure);
        await fleet.StartAsync(writers: 1, hosts: 1);
        var host = fleet.Hosts[0];
        var writer = fleet.Writers[0];
        var load = new ChurnLoad(fleet, engine) { NamePeriod = namesReturn ? NamePeriod : int.MaxValue };
        writer.Machine.LetOut(receiver.Port);
        writer.Machine.LetOut(metrics.Port);
        Probe[] probes =
        [
            CreateMemoryProbe("host", host, run, PositionsHeap + ServicesAndRoutesHeap),
            .. CreateProbes("host", host, PositionRows + StreamAndLedgerRows),
            CreateMemoryProbe("writer", writer, run, OutcomesHeap + ErrorKindsHeap),
            .. CreateProbes("writer", writer, retainedInSpool: 0),
        ];
        if (namesReturn) probes = [.. probes.Select(probe => probe with { Limit = new(probe.Limit.Noise) })];
        var results = Directory.CreateDirectory(Path.Combine(Repository.Root, "TestResults"));
        await using var file = new StreamWriter($"{results.FullName}/soak-{run}.csv") { AutoFlush = true };
        await file.WriteLineAsync($"round,{string.Join(',', probes.Select(probe => probe.Name))}");

        var start = TimeProvider.System.GetTimestamp();
        for (var round = 0; round < Rounds; round++)
        {
            var early = TimeSpan.FromSeconds(round) - TimeProvider.System.GetElapsedTime(start);
            if (early > TimeSpan.Zero) await Task.Delay(early);
            await DisturbAsync(fleet, load, receiver, metrics, round);
            await load.RunRoundAsync(round);
            if ((round + 1) % (CycleRounds / 4) != 0) continue;
            foreach (var probe in probes) probe.Samples.Add((round, await probe.ReadAsync()));
            await file.WriteLineAsync($"{round},{string.Join(',', probes.Select(probe => probe.Samples[^1].Value))}");
        }

        await Eventually.SeeAsync(
            "all lines", () => Task.FromResult(string.Join('\n', load.Missing.Take(10))), lines => lines.Length == 0);
        await Eventually.SeeAsync("an alert", () => Task.FromResult(receiver.Events), it => it.Contains("firing Job"));
        await Eventually.SeeAsync("samples", () => Task.FromResult(metrics.Calls.Count), count => count > 0);
        fleet.Say($"{load.Lines} lines arrived at both endpoints; CPU time: host {host.Process.ProcessorTime}, "
            + $"writer {writer.Process.ProcessorTime}");
        Assert.True(load.HasLateArrivals);
        Assert.All(probes, probe => Assert.True(probe.Samples.Min(sample => sample.Value) > 0, probe.Name));
        if (Rounds < JudgedRoundsMin) fleet.Say("too short to judge growth");
        else Assert.All(probes, probe => AssertLevel(fleet, probe));
    }

    private static void AssertLevel(TrialFleet fleet, Probe probe)
    {
        var calm = probe.Samples.FindAll(sample =>
            sample.Round >= WarmUpRounds && sample.Round / CycleRounds % CyclesPerStorm == CyclesPerStorm - 1);
        var (levelsOff, text) = probe.Limit.Judge(calm);
        fleet.Say($"{probe.Name}: {text}");
        Assert.True(levelsOff, $"{probe.Name} keeps growing: {text}");
    }

    private static async Task DisturbAsync(
        TrialFleet fleet, ChurnLoad load, WebhookSink receiver, WebhookSink metrics, int round)
    {
        var (cycle, step) = Math.DivRem(round, CycleRounds);
        var sink = fleet.Sinks[cycle % fleet.Sinks.Count];
        if (step == CycleRounds / 4 && Rounds - round > CycleRounds / 4) await sink.LeaveAsync();
        if (step == CycleRounds / 2) await sink.ReturnAsync();
        if (step == 1 && cycle % CyclesPerStorm == 0) await RaiseStormAsync(fleet, load, round);
        if (step == CycleRounds * 3 / 4)
        {
            var reports = await Task.WhenAll(Reports.Select(fleet.Writers[0].GetAsync));
            Assert.All(reports, report => Assert.True(report.IsOk, report.Text));
        }

        if (step != 0) return;
        fleet.Hosts[0].Configuration = load.DescribeHost(cycle);
        fleet.Writers[0].Configuration = fleet.DescribeEndpoints(fleet.Sinks) + $$"""
            prometheus.remote_write "default" {
              endpoint { url = "{{metrics.Url}}/api/v1/write" }
            }
            alerting {
              host_checks { }
              rule {
                name   = "NewError"
                filter = "level>=error"
                new    = true
              }
              rule {
                name   = "Job"
                filter = "failed"
                window = "10s"
              }
              rule {
                name   = "Revision{{cycle}}"
                filter = "revision{{cycle}}"
              }
              receiver {
                name           = "ops"
                type           = "webhook"
                url            = "{{receiver.Url}}"
                group_interval = "1s"
              }
            }
            """;
        await Task.WhenAll(fleet.Writers[0].ReloadAsync(), fleet.Hosts[0].ReloadAsync());
    }

    /// <summary>The endpoints throttle its tenant until the host has moved the storm to a side lane.</summary>
    private static async Task RaiseStormAsync(TrialFleet fleet, ChurnLoad load, int round)
    {
        foreach (var sink in fleet.Sinks)
            sink.MoodOf = tenant => tenant == ChurnLoad.StormTenant ? SinkMood.Throttle : SinkMood.Accept;
        await load.WriteStormAsync(round);
        await Eventually.SeeAsync("a side lane", async () => (await fleet.Hosts[0].AskAsync("lanes")).Output,
            lanes => lanes.Contains("storm-", StringComparison.Ordinal));
        foreach (var sink in fleet.Sinks) sink.MoodOf = null;
    }

    private static Probe CreateMemoryProbe(string role, FleetNode node, Run run, int retainedInHeap) =>
        run == Run.ShippedSettings
            ? new($"{role}_resident_bytes", new(ResidentNoise), () => MeasureResidentAsync(node))
            : new($"{role}_heap_bytes", new(512 << 10, retainedInHeap), () => MeasureHeapAsync(node));

    private static Probe[] CreateProbes(string role, FleetNode node, int retainedInSpool)
    {
        var spool = Directory.GetFiles(node.Storage, "spool.db", SearchOption.AllDirectories).Single();
        return
        [
            new($"{role}_descriptors", new(20), () => CountAsync("fd")),
            new($"{role}_threads", new(12), () => CountAsync("task")),
            new($"{role}_series", new(200), async () =>
                (await node.Process.MetricsAsync()).Split('\n').Count(line => line is [not '#', ..])),
            new($"{role}_spool_db_bytes", new(128 << 10, retainedInSpool), () => MeasureDatabaseAsync(spool)),
        ];

        Task<long> CountAsync(string folder) =>
            Task.FromResult(Directory.GetFileSystemEntries($"/proc/{node.Process.Id}/{folder}").LongLength);
    }

    /// <summary>The first collection makes the pool release its buffers, and the second frees them.</summary>
    private static async Task<long> MeasureHeapAsync(FleetNode node) =>
        Math.Min(await node.Process.MeasureHeapAsync(), await node.Process.MeasureHeapAsync());

    /// <summary>Without mapped files, which the kernel loads and reclaims as it likes.</summary>
    private static async Task<long> MeasureResidentAsync(FleetNode node)
    {
        var status = await File.ReadAllTextAsync($"/proc/{node.Process.Id}/status");
        return 1024 * long.Parse(status.Split("RssAnon:")[1].Split("kB")[0], CultureInfo.InvariantCulture);
    }

    /// <summary>Page size times page count, from SQLite's header. The file's length would hide growth, because it
    /// includes a reserve of up to 5 MiB.</summary>
    private static async Task<long> MeasureDatabaseAsync(string path)
    {
        var header = new byte[32];
        await using var file = File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        await file.ReadExactlyAsync(header);
        return (long)BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(16))
            * BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(28));
    }

    private sealed record Probe(string Name, GrowthLimit Limit, Func<Task<long>> ReadAsync)
    {
        public List<(long Round, long Value)> Samples { get; } = [];
    }
}
