using Weir.Bench.Throughput;

namespace Weir.Bench.Fleet;

/// <summary>Two fleets at rest, of one writer and of two. Each has a host that has delivered lines.</summary>
internal static class IdleScenario
{
    public static async Task RunAsync(Setup setup)
    {
        var duration = setup.GetSeconds("--seconds", 120);
        await using var file = new FedFile(setup, "lines");
        await using var sink = new Sink(long.MaxValue);
        await using LocalFleet one = new(setup, "one"), two = new(setup, "two");
        var endpoint = await sink.StartAsync();
        await one.StartWritersAsync(1, endpoint);
        await two.StartWritersAsync(2, endpoint);
        one.StartHosts(1, file.Source);
        two.StartHosts(1, file.Source);
        file.Burst(100);
        await Setup.AwaitLinesAsync(sink, 2 * file.Lines);
        (string Name, MeasuredProcess Process)[] nodes =
        [
            ("host of one writer", one.Hosts[0]), ("host of two writers", two.Hosts[0]),
            ("writer, alone", one.Writers[0]), ("first writer of two", two.Writers[0]),
            ("second writer of two", two.Writers[1]),
        ];
        var start = Array.ConvertAll(nodes, node => node.Process.Cost);
        await Task.Delay(duration / 2);
        var middle = Array.ConvertAll(nodes, node => node.Process.Cost);
        await Task.Delay(duration);
        var seconds = duration.TotalSeconds;
        Console.WriteLine($"| node | start, CPU s | cores, first {seconds / 2} s | cores, next {seconds} s | RSS |");
        Console.WriteLine("|---|---:|---:|---:|---:|");
        for (var i = 0; i < nodes.Length; i++)
        {
            var end = nodes[i].Process.Cost;
            Console.WriteLine($"| {nodes[i].Name} | {start[i].CpuSeconds:F2} "
                + $"| {(middle[i].CpuSeconds - start[i].CpuSeconds) / (seconds / 2):F4} "
                + $"| {(end.CpuSeconds - middle[i].CpuSeconds) / seconds:F4} | {end.Mebibytes} MB |");
        }
    }
}
