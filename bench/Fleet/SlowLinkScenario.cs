using System.Diagnostics;
using Weir.Bench.Throughput;

namespace Weir.Bench.Fleet;

/// <summary>The share of a slow uplink's bandwidth that reaches the endpoint while a host has a backlog.</summary>
internal static class SlowLinkScenario
{
    /// <summary>About the size of a compressed line.</summary>
    private const int WireBytesPerLine = 80;

    private static readonly TimeSpan PushTime = TimeSpan.FromMilliseconds(150);

    public static async Task RunAsync(Setup setup)
    {
        var (rate, tenants) = (setup.GetNumber("--rate", 30_000), setup.GetNumber("--tenants", 4));
        var lines = (int)((long)rate * setup.GetNumber("--seconds", 60) / WireBytesPerLine / tenants);
        FedFile[] files = [.. Enumerable.Range(0, tenants).Select(i => new FedFile(setup, $"tenant{i}"))];
        await using var sink = new Sink(long.MaxValue) { Answer = AnswerAsync };
        using var link = new SlowLink(rate);
        await using var fleet = new LocalFleet(setup, "fleet") { Advertise = link.Start };
        await fleet.StartWritersAsync(1, await sink.StartAsync());
        fleet.StartHosts(1, string.Concat(files.Select(file => file.SourceOfTenant)));
        await DeliverAsync(1);

        var (started, pushedBefore, sentBefore) = (Stopwatch.GetTimestamp(), sink.Bytes, link.Bytes);
        await DeliverAsync(lines);
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        var (pushed, sent) = (sink.Bytes - pushedBefore, link.Bytes - sentBefore);
        Console.WriteLine("| link, bytes/s | tenants | seconds | bytes sent | bytes delivered | of the bandwidth |");
        Console.WriteLine("|---:|---:|---:|---:|---:|---:|");
        Console.WriteLine(
            $"| {rate:N0} | {tenants} | {seconds:F1} | {sent:N0} | {pushed:N0} | {pushed / seconds / rate:P0} |");
        foreach (var file in files) await file.DisposeAsync();

        Task DeliverAsync(int linesPerTenant)
        {
            foreach (var file in files) file.Burst(linesPerTenant);
            return Setup.AwaitLinesAsync(sink, files.Sum(file => file.Lines));
        }
    }

    private static async Task<int> AnswerAsync(string tenant)
    {
        await Task.Delay(PushTime);
        return StatusCodes.Status204NoContent;
    }
}
