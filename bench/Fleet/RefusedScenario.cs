using System.Diagnostics;
using Weir.Bench.Throughput;

namespace Weir.Bench.Fleet;

/// <summary>Each host has lines of two tenants. For a while the endpoint answers one of them with 429.</summary>
internal static class RefusedScenario
{
    private const string Served = "served", Refused = "refused";

    /// <summary>Lines a second, of each host.</summary>
    private const int ServedRate = 100, RefusedRate = 1_000;

    /// <summary>Rows during the refusal.</summary>
    private const int Steps = 10;

    public static async Task RunAsync(Setup setup)
    {
        var (hosts, step) = (setup.GetNumber("--hosts", 10), setup.GetSeconds("--seconds", 600) / Steps);
        var (latencies, isRefusing, refusals) = (new Latencies(), false, 0);
        await using FedFile served = new(setup, Served), refused = new(setup, Refused);
        await using var sink = new Sink(long.MaxValue, latencies.Note) { Answer = Answer, ObservedTenant = Served };
        await using var fleet = new LocalFleet(setup, "fleet");
        await fleet.StartWritersAsync(1, await sink.StartAsync());
        fleet.StartHosts(hosts, served.SourceOfTenant + refused.SourceOfTenant);
        served.Burst(ServedRate);
        refused.Burst(RefusedRate);
        await Setup.AwaitLinesAsync(sink, CountWritten());
        Console.WriteLine("| until | other tenant: median latency | 99 % | lines waiting | pushes refused "
            + "| writer: holds | RSS | cores |");
        Console.WriteLine("|---|---:|---:|---:|---:|---:|---:|---:|");
        for (var i = -1; i <= Steps; i++)
        {
            Volatile.Write(ref isRefusing, i > 0);
            await MeasureAsync($"{i * step.TotalSeconds} s");
        }

        Volatile.Write(ref isRefusing, false);
        var taken = Stopwatch.GetTimestamp();
        await Setup.AwaitLinesAsync(sink, CountWritten());
        Console.WriteLine(
            $"All {sink.Entries:N0} lines have arrived {Stopwatch.GetElapsedTime(taken).TotalSeconds:F0} s "
            + $"after the refusal has ended. Peak RSS of the writer: {fleet.Writers[0].Cost.PeakMebibytes} MB.");

        long CountWritten() => (served.Lines + refused.Lines) * hosts;

        Task<int> Answer(string tenant)
        {
            if (tenant != Refused || !Volatile.Read(ref isRefusing))
                return Task.FromResult(StatusCodes.Status204NoContent);
            Interlocked.Increment(ref refusals);
            return Task.FromResult(StatusCodes.Status429TooManyRequests);
        }

        async Task MeasureAsync(string until)
        {
            latencies.Take();
            var before = fleet.Writers[0].Cost;
            await Task.WhenAll(served.FeedAsync(ServedRate, step), refused.FeedAsync(RefusedRate, step));
            var ((median, high), writer) = (latencies.Take(), fleet.Writers[0].Cost);
            Console.WriteLine($"| {until} | {median} ms | {high} ms | {CountWritten() - sink.Entries:N0} "
                + $"| {Interlocked.Exchange(ref refusals, 0)} "
                + $"| {await fleet.ReadMetricAsync("weir_fleet_offered_bytes") / 1e6:F1} MB | {writer.Mebibytes} MB "
                + $"| {(writer.CpuSeconds - before.CpuSeconds) / step.TotalSeconds:F3} |");
        }
    }
}
