using Weir.Bench.Throughput;

namespace Weir.Bench.Fleet;

/// <summary>The CPU and memory of a host and a writer, beside those of another build. Both fleets read the same files
/// at the same time, so noise on the machine affects both.</summary>
internal static class CompareScenario
{
    /// <summary>With the default tenant, a host then has 1,000 lanes.</summary>
    private const int Tenants = 999;

    private static readonly int[] Rates = [10_000, 1_000];
    private static readonly TimeSpan TenantLineEvery = TimeSpan.FromSeconds(5);

    public static async Task RunAsync(Setup setup)
    {
        if (setup.FindOption("--beside") is not { } beside || !File.Exists(beside))
            throw new ArgumentException("compare needs --beside with the path of another weir binary");
        var (lines, duration) = (setup.GetNumber("--lines", 4_000_000), setup.GetSeconds("--seconds", 20));
        var (tenantFile, tenantLines) = (Path.Combine(setup.Folder, "tenants.log"), 0L);
        await File.WriteAllTextAsync(tenantFile, "");
        await using var file = new FedFile(setup, "lines");
        await using Sink sink = new(long.MaxValue), otherSink = new(long.MaxValue);
        await using LocalFleet fleet = new(setup, "this"), other = new(setup with { Weir = beside }, "other");
        foreach (var (one, endpoint) in new[] { (fleet, sink), (other, otherSink) })
        {
            await one.StartWritersAsync(1, await endpoint.StartAsync());
            one.StartHosts(1, file.Source + CreateTenantSource(tenantFile));
        }

        await DeliverAsync(() => Task.Run(() => file.Burst(lines / 2))); // a warm-up for the JIT compiler
        Console.WriteLine("| CPU s per million lines | host | writer | sum | other host | writer | sum | ratio |");
        Console.WriteLine("|---|---:|---:|---:|---:|---:|---:|---:|");
        await MeasureAsync("full speed", () => Task.Run(() => file.Burst(lines)));
        foreach (var rate in Rates) await MeasureAsync($"{rate:N0} lines/s", () => file.FeedAsync(rate, duration));
        Print("peak RSS, MB", ReadCosts().Select(cost => (double)cost.PeakMebibytes));
        await DeliverAsync(() => FeedTenantsAsync(2 * TenantLineEvery));
        await MeasureAsync("1,000 lanes, one line an offer", () => FeedTenantsAsync(duration));
        Print("peak RSS with 1,000 lanes, MB", ReadCosts().Select(cost => (double)cost.PeakMebibytes));

        ProcessCost[] ReadCosts() =>
            [fleet.Hosts[0].Cost, fleet.Writers[0].Cost, other.Hosts[0].Cost, other.Writers[0].Cost];

        async Task FeedTenantsAsync(TimeSpan left)
        {
            for (; left > TimeSpan.Zero; left -= TenantLineEvery, tenantLines += Tenants)
            {
                await File.AppendAllLinesAsync(tenantFile, Enumerable.Range(0, Tenants).Select(i => $"team=t{i}"));
                await Task.Delay(TenantLineEvery);
            }
        }

        async Task DeliverAsync(Func<Task> write)
        {
            await write();
            foreach (var one in new[] { sink, otherSink }) await Setup.AwaitLinesAsync(one, file.Lines + tenantLines);
        }

        async Task MeasureAsync(string load, Func<Task> write)
        {
            var (before, delivered) = (ReadCosts(), sink.Entries);
            await DeliverAsync(write);
            var millions = (sink.Entries - delivered) / 1e6;
            Print(load, ReadCosts().Zip(before, (now, then) => (now.CpuSeconds - then.CpuSeconds) / millions));
        }
    }

    private static void Print(string row, IEnumerable<double> figures)
    {
        double[] all = [.. figures];
        var (ours, theirs) = (all[0] + all[1], all[2] + all[3]);
        Console.WriteLine($"| {row} | {all[0]:0.##} | {all[1]:0.##} | {ours:0.##} | {all[2]:0.##} | {all[3]:0.##} "
            + $"| {theirs:0.##} | {ours / theirs:F2} |");
    }

    public static string CreateTenantSource(string path) => $$"""
        loki.source.file "tenants" {
            targets    = [{__path__ = "{{path}}", job = "tenants"}]
            forward_to = [loki.process.tenants.receiver]
        }

        loki.process "tenants" {
            forward_to = [loki.write.bench.receiver]

            stage.logfmt {
                mapping = {team = ""}
            }

            stage.tenant {
                source = "team"
            }
        }

        """;
}
