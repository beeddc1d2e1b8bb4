using Weir.Bench.Throughput;

namespace Weir.Bench.Fleet;

/// <summary>The CPU of a host and a writer, beside that of an agent, RabbitMQ and a writer. Both read one file at the
/// same time, so what disturbs the machine disturbs both.</summary>
internal static class CostScenario
{
    private static readonly int[] Rates = [10_000, 1_000];

    public static async Task RunAsync(Setup setup)
    {
        var beside = Path.GetFullPath(setup.FindOption("--beside") ?? setup.Weir);
        var (lines, duration) = (setup.GetNumber("--lines", 4_000_000), setup.GetSeconds("--seconds", 20));
        await using var file = new FedFile(setup, "lines");
        await using Sink sink = new(long.MaxValue), otherSink = new(long.MaxValue);
        var folder = setup.CreateFolder("broker");
        var isEncrypted = setup.FindOption("--tls") is not null;
        await using var broker = new Broker(folder, isEncrypted);
        await using var fleet = new LocalFleet(setup, "fleet");
        await fleet.StartWritersAsync(1, await sink.StartAsync());
        fleet.StartHosts(1, file.Source);
        using var writer = Start("writer", Case.Destination(await otherSink.StartAsync()));
        using var agent = Start("agent", file.Source + Case.Destination(null));
        try
        {
            // A fleet is not started for a few million lines: the first ones are left out, on both sides.
            file.Burst(lines / 2);
            await ArrivedAsync();
            Console.WriteLine(
                "| CPU s per million lines | host | writer | sum | agent | RabbitMQ | writer | sum | ratio |");
            Console.WriteLine("|---|---:|---:|---:|---:|---:|---:|---:|---:|");
            await MeasureAsync("full speed", () => Task.Run(() => file.Burst(lines)));
            foreach (var rate in Rates) await MeasureAsync($"{rate:N0} lines/s", () => file.FeedAsync(rate, duration));
            var peak = Array.ConvertAll(ReadCosts(), cost => cost.PeakMebibytes);
            Console.WriteLine($"| peak RSS, MB | {peak[0]} | {peak[1]} | {peak[..2].Sum()} | {peak[2]} | {peak[3]} "
                + $"| {peak[4]} | {peak[2..].Sum()} | |");
        }
        finally
        {
            await agent.StopAsync();
            await writer.StopAsync();
        }

        WeirRun Start(string role, string components) => new(beside, folder, role, LocalFleet.Quiet + components
            + $"\ncluster {{\n\tbroker = \"{broker.Url}\"\n\troles  = [\"{role}\"]\n"
            + (isEncrypted ? "\ttls_config { insecure_skip_verify = true }\n}\n" : "}\n"));

        ProcessCost[] ReadCosts() => [fleet.Hosts[0].Cost, fleet.Writers[0].Cost, agent.Cost, broker.Cost, writer.Cost];

        Task ArrivedAsync() =>
            Task.WhenAll(Setup.AwaitLinesAsync(sink, file.Lines), Setup.AwaitLinesAsync(otherSink, file.Lines));

        async Task MeasureAsync(string load, Func<Task> write)
        {
            var (before, written) = (ReadCosts(), file.Lines);
            await write();
            await ArrivedAsync();
            var millions = (file.Lines - written) / 1e6;
            var cpu = ReadCosts().Zip(before, (now, then) => (now.CpuSeconds - then.CpuSeconds) / millions).ToArray();
            var (ours, theirs) = (cpu[..2].Sum(), cpu[2..].Sum());
            Console.WriteLine($"| {load} | {cpu[0]:F2} | {cpu[1]:F2} | {ours:F2} | {cpu[2]:F2} | {cpu[3]:F2} "
                + $"| {cpu[4]:F2} | {theirs:F2} | {ours / theirs:F2} |");
        }
    }
}
