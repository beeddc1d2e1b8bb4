using System.Diagnostics;
using Weir.Bench.Throughput;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Cluster.Paths;

namespace Weir.Bench.Fleet;

/// <summary>Thousands of hosts with few lines on several writers. This process stands for all of them.</summary>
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
        await fleet.StartWritersAsync(setup.GetNumber("--writers", 3), await sink.StartAsync());
        var token = JoinToken.Read(await File.ReadAllTextAsync(fleet.HostTokenFile));
        var movesLink = setup.FindOption("--fixed-links") is null;
        var hosts = Enumerable.Range(0, count).Select(i => new LightHost(i, token) { MovesLink = movesLink }).ToList();
        var emptyMebibytes = fleet.Writers.Sum(writer => writer.Cost.Mebibytes);
        PrintHead(emptyMebibytes);
        try
        {
            var joining = await MeasureAsync("joining", () => Parallel.ForEachAsync(
                hosts, new ParallelOptions { MaxDegreeOfParallelism = JoinsAtOnce }, (host, _) => host.JoinAsync()));
            hosts.ForEach(host => host.IsSilent = true);
            await Task.Delay(every);
            var silent = await MeasureAsync("silence", () => Task.Delay(duration));
            hosts.ForEach(host => host.IsSilent = false);
            var reporting = await MeasureAsync("reports alone", () => Task.Delay(duration));
            string? checkFailure = null;
            if (setup.FindOption("--no-check") is null)
                await MeasureAsync("cluster check", async () => checkFailure = await CheckAsync(fleet, count));
            await MeasureAsync("finding owners", () => Parallel.ForEachAsync( // each move needs a TLS handshake
                hosts, new ParallelOptions { MaxDegreeOfParallelism = 2 * JoinsAtOnce },
                async (host, _) => await host.OfferAsync(TimeSpan.Zero, every, every)));
            await MeasureAsync("first lines", () => OfferAsync(2 * every)); // a host keeps its second call
            latencies.Take();
            var delivering = await MeasureAsync("lines", () => OfferAsync(duration));
            PrintUnitCosts(count, emptyMebibytes, [joining, silent, reporting, delivering]);
            var (median, high) = latencies.Take();
            Console.WriteLine($"Latency from the fragment's making: median {median} ms, 99 % {high} ms.");
            if (count >= AskedMax) await Task.WhenAll(OfferAsync(duration), TimeStatusAsync(setup, fleet));
            if (await fleet.SumMetricAsync("weir_fleet_hosts") is var linked && linked < count)
                throw new InvalidDataException($"the writers have links of {linked} hosts, not of {count}");
            if (checkFailure is not null) throw new InvalidDataException(checkFailure);
        }
        finally
        {
            await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
        }

        // The hosts take turns evenly.
        async Task OfferAsync(TimeSpan lasting)
        {
            await Task.WhenAll(hosts.Select((host, i) => host.OfferAsync(every * i / count, every, lasting)));
            await Setup.AwaitLinesAsync(sink, hosts.Sum(host => host.Fragments) * LightFragment.Lines);
        }

        Task<Phase> MeasureAsync(string name, Func<Task> run) => MeasurePhaseAsync(name, run, fleet, hosts, sink);
    }

    private static async Task<Phase> MeasurePhaseAsync(
        string name, Func<Task> run, LocalFleet fleet, List<LightHost> hosts, Sink sink)
    {
        var (before, pushes, started) = (Read(), sink.Requests, Stopwatch.GetTimestamp());
        await run();
        var now = Read();
        var phase = new Phase(
            Stopwatch.GetElapsedTime(started).TotalSeconds, now.CpuSeconds - before.CpuSeconds, now.Mebibytes,
            now.Reports - before.Reports, now.Fragments - before.Fragments);
        Console.WriteLine(
            $"| {name} | {phase.Seconds:F1} | {phase.Cores:F3} | {phase.Mebibytes} MB "
            + $"| {fleet.Writers.Sum(writer => writer.Cost.PeakMebibytes)} MB | {phase.Reports / phase.Seconds:F0} "
            + $"| {phase.Fragments / phase.Seconds:F0} | {(sink.Requests - pushes) / phase.Seconds:F0} |");
        return phase;

        Phase Read() => new(
            0, fleet.Writers.Sum(writer => writer.Cost.CpuSeconds), fleet.Writers.Sum(writer => writer.Cost.Mebibytes),
            hosts.Sum(host => host.Reports), hosts.Sum(host => host.Fragments));
    }

    private static void PrintHead(long emptyMebibytes)
    {
        Console.WriteLine($"All figures are sums over the writers. Without hosts: {emptyMebibytes} MB.");
        Console.WriteLine("| phase | seconds | cores | RSS | peak RSS | reports/s | fragments/s | pushes/s |");
        Console.WriteLine("|---|---:|---:|---:|---:|---:|---:|---:|");
    }

    private static void PrintUnitCosts(int count, long emptyMebibytes, Phase[] phases)
    {
        var (joining, silent, reporting, delivering) = (phases[0], phases[1], phases[2], phases[3]);
        var reportSeconds = (reporting.Cores - silent.Cores) * reporting.Seconds / reporting.Reports;
        var offersSeconds = (delivering.Cores - silent.Cores) * delivering.Seconds - delivering.Reports * reportSeconds;
        Console.WriteLine($"The writers' CPU ms: {1000 * joining.CpuSeconds / count:F2} for an enrolment, "
            + $"{60_000 * silent.Cores / count:F3} for a minute of silence, {1000 * reportSeconds:F3} for a report, "
            + $"{1000 * offersSeconds / delivering.Fragments:F3} for an offer. Their KB for a host: "
            + $"{1024 * (reporting.Mebibytes - emptyMebibytes) / count} when connected, "
            + $"{1024 * (delivering.Mebibytes - emptyMebibytes) / count} when delivering.");
    }

    /// <returns>Null if all hosts have passed.</returns>
    private static async Task<string?> CheckAsync(LocalFleet fleet, int hosts)
    {
        var url = new Uri($"http://{fleet.AdminAddress}{CheckReport.FleetRoute}");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var started = await http.PostAsync(url, null);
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

    /// <summary>What the writers have used in one phase, and what the hosts have sent.</summary>
    private sealed record Phase(double Seconds, double CpuSeconds, long Mebibytes, long Reports, long Fragments)
    {
        public double Cores => CpuSeconds / Seconds;
    }
}
