using System.Diagnostics;
using Weir.Bench.Throughput;

namespace Weir.Bench.Fleet;

/// <summary>One tenant of many hosts, each a process, into an endpoint that takes its time for each push.</summary>
internal static class TenantScenario
{
    private const int LinesPerSecond = 200_000;

    private static readonly TimeSpan PushTakes = TimeSpan.FromMilliseconds(150);

    public static async Task RunAsync(Setup setup)
    {
        var (hosts, lines) = (setup.GetNumber("--hosts", 50), setup.GetNumber("--lines", 8_000_000));
        var duration = setup.GetSeconds("--seconds", 15);
        var latencies = new Latencies();
        await using var file = new FedFile(setup, "lines");
        await using var sink = new Sink(long.MaxValue, latencies.Note) { Answer = AnswerAsync };
        await using var fleet = new LocalFleet(setup, "fleet");
        await fleet.StartWritersAsync(1, await sink.StartAsync());
        fleet.StartHosts(hosts, file.Source);
        file.Burst(lines / hosts / 8);
        await Setup.AwaitLinesAsync(sink, file.Lines * hosts);
        Console.WriteLine("| load | lines/s | median latency | 99 % | pushes/s | writer, CPU s per million lines "
            + "| hosts, the same | writer, peak RSS |");
        Console.WriteLine("|---|---:|---:|---:|---:|---:|---:|---:|");
        await MeasureAsync("steady", hasTimes: true, () => file.FeedAsync(LinesPerSecond / hosts, duration));
        await MeasureAsync("backlog", hasTimes: false, () => Task.Run(() => file.Burst(lines / hosts)));

        double ReadHostsCpu() => fleet.Hosts.Sum(host => host.Cost.CpuSeconds);

        // From the first line's writing to the last line's arrival.
        async Task MeasureAsync(string load, bool hasTimes, Func<Task> write)
        {
            latencies.Take();
            var before = (sink.Entries, sink.Requests, Writer: fleet.Writers[0].Cost.CpuSeconds, Hosts: ReadHostsCpu());
            var started = Stopwatch.GetTimestamp();
            await write();
            await Setup.AwaitLinesAsync(sink, file.Lines * hosts);
            var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
            var (arrived, writer) = (sink.Entries - before.Entries, fleet.Writers[0].Cost);
            var (median, high) = latencies.Take();
            Console.WriteLine($"| {load} | {arrived / seconds:N0} | {(hasTimes ? $"{median} ms | {high} ms" : "|")} "
                + $"| {(sink.Requests - before.Requests) / seconds:F0} "
                + $"| {(writer.CpuSeconds - before.Writer) * 1e6 / arrived:F2} "
                + $"| {(ReadHostsCpu() - before.Hosts) * 1e6 / arrived:F2} | {writer.PeakMebibytes} MB |");
        }
    }

    private static async Task<int> AnswerAsync(string tenant)
    {
        await Task.Delay(PushTakes);
        return StatusCodes.Status204NoContent;
    }
}
