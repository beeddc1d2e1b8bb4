using System.Diagnostics;
using Weir.Bench.Throughput;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Cluster.Paths;

namespace Weir.Bench.Fleet;

/// <summary>Thousands of hosts with few lines on one writer. This process stands for all of them.</summary>
internal static class CrowdScenario
{
    private const int JoinsAtOnce = 16;
    private const int StatusCalls = 5;

    /// <summary>In a fleet of up to so many nodes <c>weir status</c> asks each for its ledger. It would wait for
    /// these hosts, which have none.</summary>
    private const int AskedMax = 1024;

    public static async Task RunAsync(Setup setup)
    {
        var (count, every) = (setup.GetNumber("--hosts", 5_000), setup.GetSeconds("--every", 5));
        var duration = setup.GetSeconds("--seconds", 20);
        var latencies = new Latencies();
        await using var sink = new Sink(long.MaxValue, latencies.Note);
        await using var fleet = new LocalFleet(setup, "fleet");
        await fleet.StartWritersAsync(1, await sink.StartAsync());
        var token = JoinToken.Read(await File.ReadAllTextAsync(fleet.HostTokenFile));
        var hosts = Enumerable.Range(0, count).Select(number => new LightHost(number, token)).ToList();
        var writer = fleet.Writers[0];
        var emptyMebibytes = writer.Cost.Mebibytes;
        PrintHead(emptyMebibytes);
        try
        {
            var joining = await MeasureAsync("joining", () => Parallel.ForEachAsync(
                hosts, new ParallelOptions { MaxDegreeOfParallelism = JoinsAtOnce }, (host, _) => host.JoinAsync()));
            var reporting = await MeasureAsync("reports alone", () => Task.Delay(duration));
            string? checkFailure = null;
            if (setup.FindOption("--no-check") is null)
                await MeasureAsync("cluster check", async () => checkFailure = await CheckAsync(fleet, count));
            await MeasureAsync("first lines", () => OfferAsync(2 * every)); // a host keeps its second call
            latencies.Take();
            var delivering = await MeasureAsync("lines", () => OfferAsync(duration));
            PrintUnitCosts(count, emptyMebibytes, joining, reporting, delivering);
            var (median, high) = latencies.Take();
            Console.WriteLine($"Latency from the fragment's making: median {median} ms, 99 % {high} ms.");
            if (count >= AskedMax) await Task.WhenAll(OfferAsync(duration), TimeStatusAsync(setup, fleet));
            if (await fleet.ReadMetricAsync("weir_fleet_hosts") is var linked && linked < count)
                throw new InvalidDataException($"the writer has links of {linked} hosts, not of {count}");
            if (checkFailure is not null) throw new InvalidDataException(checkFailure);
        }
        finally
        {
            await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
        }

        (long Reports, long Fragments) Count() => (hosts.Sum(host => host.Reports), hosts.Sum(host => host.Fragments));

        // The hosts take turns evenly.
        async Task OfferAsync(TimeSpan lasting)
        {
            await Task.WhenAll(hosts.Select((host, i) => host.OfferAsync(every * i / count, every, lasting)));
            await Setup.AwaitLinesAsync(sink, Count().Fragments * LightFragment.Lines);
        }

        async Task<Phase> MeasureAsync(string phase, Func<Task> run)
        {
            var (cpu, before, pushes) = (writer.Cost.CpuSeconds, Count(), sink.Requests);
            var started = Stopwatch.GetTimestamp();
            await run();
            var (seconds, cost, now) = (Stopwatch.GetElapsedTime(started).TotalSeconds, writer.Cost, Count());
            Console.WriteLine(
                $"| {phase} | {seconds:F1} | {(cost.CpuSeconds - cpu) / seconds:F3} | {cost.Mebibytes} MB "
                + $"| {cost.PeakMebibytes} MB | {(now.Reports - before.Reports) / seconds:F0} "
                + $"| {(now.Fragments - before.Fragments) / seconds:F0} | {(sink.Requests - pushes) / seconds:F0} |");
            return new Phase(
                cost.CpuSeconds - cpu, cost.Mebibytes, now.Reports - before.Reports, now.Fragments - before.Fragments);
        }
    }

    private static void PrintHead(long emptyMebibytes)
    {
        Console.WriteLine($"The writer without hosts: {emptyMebibytes} MB.");
        Console.WriteLine("| phase | seconds | writer, cores | RSS | peak RSS | reports/s | fragments/s | pushes/s |");
        Console.WriteLine("|---|---:|---:|---:|---:|---:|---:|---:|");
    }

    private static void PrintUnitCosts(int count, long emptyMebibytes, Phase joining, Phase reporting, Phase delivering)
    {
        var reportSeconds = reporting.CpuSeconds / reporting.Reports;
        var offerSeconds = (delivering.CpuSeconds - delivering.Reports * reportSeconds) / delivering.Fragments;
        Console.WriteLine($"The writer's CPU ms: {1000 * joining.CpuSeconds / count:F2} for an enrolment, "
            + $"{1000 * reportSeconds:F3} for a report, {1000 * offerSeconds:F3} for an offer. Its KB for a host: "
            + $"{1024 * (reporting.Mebibytes - emptyMebibytes) / count} when connected, "
            + $"{1024 * (delivering.Mebibytes - emptyMebibytes) / count} when delivering.");
    }

    /// <returns>Null if all hosts have passed.</returns>
    private static async Task<string?> CheckAsync(LocalFleet fleet, int hosts)
    {
        var url = new Uri($"http://{fleet.AdminAddress}{CheckReport.FleetRoute}");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var started = await http.PostAsync(url, null);
        if (started.StatusCode == System.Net.HttpStatusCode.NotFound) return null; // a writer of 0.6.0
        CheckReport report;
        do
        {
            await Task.Delay(TimeSpan.FromMilliseconds(500));
            report = JsonText.Read<CheckReport>(await http.GetByteArrayAsync(url));
        }
        while (report.IsRunning);

        var reported = report.Groups.Where(group => !group.IsWriter).ToList();
        var silent = hosts - reported.Sum(group => group.Count);
        var failures = reported.Where(group => group.Paths[0].Cause.Length > 0)
            .Select(group => $"{group.Count} ({group.Paths[0].Cause})").ToList();
        if (silent != 0) failures.Add($"{silent} (no report)");
        return failures.Count == 0 ? null : $"hosts that have failed the check: {string.Join(", ", failures)}";
    }

    private static async Task TimeStatusAsync(Setup setup, LocalFleet fleet)
    {
        var (seconds, output) = (new List<string>(), "");
        for (var i = 0; i < StatusCalls; i++)
        {
            var started = Stopwatch.GetTimestamp();
            output = await setup.CallAsync("status", "--addr", fleet.AdminAddress);
            seconds.Add($"{Stopwatch.GetElapsedTime(started).TotalSeconds:F2}");
        }

        Console.WriteLine($"`weir status` while lines flow: {string.Join(", ", seconds)} s. Peak RSS of the writer "
            + $"after it: {fleet.Writers[0].Cost.PeakMebibytes} MB. It begins:");
        foreach (var line in output.Split('\n').Take(6)) Console.WriteLine($"    {line}");
        await TimeClusterScreenAsync(fleet);
    }

    /// <summary>Sends the requests of the web UI's Cluster screen at the same time, as a browser does.</summary>
    private static async Task TimeClusterScreenAsync(LocalFleet fleet)
    {
        string[] paths = ["cluster?limit=1&node=self", "cluster?limit=100", "hosts?limit=25"];
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var seconds = new List<string>();
        for (var i = 0; i < StatusCalls; i++)
        {
            var started = Stopwatch.GetTimestamp();
            await Task.WhenAll(
                paths.Select(path => http.GetStringAsync(new Uri($"http://{fleet.AdminAddress}/api/v1/{path}"))));
            seconds.Add($"{Stopwatch.GetElapsedTime(started).TotalSeconds:F2}");
        }

        Console.WriteLine($"The requests of the Cluster screen: {string.Join(", ", seconds)} s.");
    }

    /// <summary>What the writer has used in one phase, and what the hosts have sent.</summary>
    private sealed record Phase(double CpuSeconds, long Mebibytes, long Reports, long Fragments);
}
