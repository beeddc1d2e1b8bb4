using System.Text.Json.Nodes;
using Weir.Bench.Throughput;
using Weir.Node.Fleet.Cluster.Enrolment;

namespace Weir.Bench.Fleet;

/// <summary>The CPU that alerting adds to a writer with thousands of hosts, each of which reports counts as often as
/// it may.</summary>
internal static class AlertScenario
{
    private const int Rules = 50;

    public static async Task RunAsync(Setup setup)
    {
        var (count, duration) = (setup.GetNumber("--hosts", 5_000), setup.GetSeconds("--seconds", 20));
        await using var sink = new Sink(long.MaxValue, new Latencies().Note);
        await using var fleet = new LocalFleet(setup, "fleet");
        await fleet.StartWritersAsync(1, await sink.StartAsync());
        var token = JoinToken.Read(await File.ReadAllTextAsync(fleet.HostTokenFile));
        var hosts = Enumerable.Range(0, count).Select(number => new LightHost(number, token)).ToList();
        try
        {
            await Parallel.ForEachAsync(
                hosts, new ParallelOptions { MaxDegreeOfParallelism = 16 }, (host, _) => host.JoinAsync());
            await Task.Delay(duration / 2);
            Console.WriteLine("| alerting | writer, cores | RSS | count reports/s |\n|---|---:|---:|---:|");
            await MeasureAsync("off");
            var rules = Enumerable.Range(0, Rules).Select(i => $"rule {{\nname = \"R{i}\"\nfilter = \"word{i}\"\n}}\n");
            await File.AppendAllTextAsync(fleet.WriterFile, $"\nalerting {{\n{string.Concat(rules)}}}\n");
            await setup.CallAsync("reload", "--addr", fleet.AdminAddress);
            await Task.Delay(TimeSpan.FromSeconds(25)); // until each host has the rules and has reported its state
            await MeasureAsync($"problems and {Rules} rules");
            var alerts = JsonNode.Parse(await setup.CallAsync("alerts", "--json", "--addr", fleet.AdminAddress))!;
            Console.WriteLine($"{alerts["alerts"]!.AsArray().Count} alerts; counts are missing from "
                + $"{alerts["missing_nodes"]!.AsArray().Count} nodes.");
        }
        finally
        {
            await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
        }

        async Task MeasureAsync(string phase)
        {
            var (cpu, reports) = (fleet.Writers[0].Cost.CpuSeconds, hosts.Sum(host => host.Counts.Reports));
            await Task.Delay(duration);
            var (cost, seconds) = (fleet.Writers[0].Cost, duration.TotalSeconds);
            Console.WriteLine($"| {phase} | {(cost.CpuSeconds - cpu) / seconds:F3} | {cost.Mebibytes} MB "
                + $"| {(hosts.Sum(host => host.Counts.Reports) - reports) / seconds:F0} |");
        }
    }
}
