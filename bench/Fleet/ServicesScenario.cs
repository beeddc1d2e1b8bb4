using System.Diagnostics;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Weir.Bench.Throughput;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Protocol.Cluster;

namespace Weir.Bench.Fleet;

/// <summary>How long a writer takes to list the services of many hosts, also while some do not answer.</summary>
internal static class ServicesScenario
{
    private const int JoinsAtOnce = 16, Calls = 5, Services = 20, SilentHosts = 3;

    public static async Task RunAsync(Setup setup)
    {
        await using var sink = new Sink(long.MaxValue, new Latencies().Note);
        await using var fleet = new LocalFleet(setup, "fleet");
        await fleet.StartWritersAsync(1, await sink.StartAsync());
        var token = JoinToken.Read(await File.ReadAllTextAsync(fleet.HostTokenFile));
        var report = new ServiceReport { Services = { Enumerable.Range(0, Services).Select(Describe) } }.ToByteString();
        var hosts = Enumerable.Range(0, setup.GetNumber("--hosts", 1000))
            .Select(number => new LightHost(number, token) { Services = report }).ToList();
        try
        {
            await Parallel.ForEachAsync(
                hosts, new ParallelOptions { MaxDegreeOfParallelism = JoinsAtOnce }, (host, _) => host.JoinAsync());
            await Task.Delay(TimeSpan.FromSeconds(5)); // for their first reports
            await MeasureAsync(fleet);
            foreach (var host in hosts.Take(SilentHosts)) host.Services = null;
            await MeasureAsync(fleet);
        }
        finally
        {
            await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
        }
    }

    private static ServicePart Describe(int number) => new()
    {
        Name = $"s{number}", IsRead = true, LinesPerMinute = 400, Lines = { Enumerable.Repeat(1000L, 24) },
        Errors = { Enumerable.Repeat(1L, 24) },
        Containers = { new InstancePart { Name = $"shop-s{number}-1", Image = "shop:1", State = "running" } },
    };

    private static async Task MeasureAsync(LocalFleet fleet)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        for (var i = 0; i < Calls; i++)
        {
            var started = Stopwatch.GetTimestamp();
            var text = await http.GetStringAsync(new Uri($"http://{fleet.AdminAddress}/api/v1/services/status"));
            var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
            var list = JsonNode.Parse(text)!;
            Console.WriteLine(
                $"{seconds:F2} s, {list["services"]![0]!["host_count"]} hosts, {list["missing"]!.ToJsonString()}");
        }
    }
}
