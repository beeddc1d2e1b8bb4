using System.Diagnostics;
using System.Globalization;
using Weir.Bench.Rate;
using Weir.Bench.Throughput;

// rate WEIR [--load NAME] [--seconds N] [--beside PROGRAM]…
// Writes lines at a steady rate, has a Weir process deliver them to a sink, and prints what that cost. Another build
// reads the same lines at the same time, so that what disturbs the machine disturbs both.
if (args.FirstOrDefault() is not { } binary || !File.Exists(binary))
{
    Console.Error.WriteLine("rate: the first argument is the weir binary; bench/rate builds one");
    return 2;
}

var seconds = TimeSpan.FromSeconds(int.Parse(Option("--seconds") ?? "60", CultureInfo.InvariantCulture));
var first = seconds / 3;
var only = Option("--load");
string[] programs = [binary, .. args.Where((_, at) => at > 0 && args[at - 1] == "--beside")];
Console.WriteLine($"| load | program | start, CPU s | cores, first {first.TotalSeconds:F0} s | cores, later "
    + "| CPU s per million lines, later | context switches per line | RSS | private | peak RSS | median latency | 99 % "
    + "| requests/s | delivered |");
Console.WriteLine("|---|---|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---|");
var status = 0;
foreach (var load in Load.All.Where(load => only?.Split(',').Contains(load.Name) ?? !load.IsOnRequest))
{
    // A burst takes all the CPU there is, so the programs take turns. The first turn also warms up this process.
    const int burstRounds = 5;
    string[][] groups = load.Burst == 0 ? [programs]
        : [.. Enumerable.Repeat(programs, burstRounds).SelectMany(round => round.Chunk(1))];
    foreach (var group in groups)
    {
        var folder = Directory.CreateTempSubdirectory("weir-rate-").FullName;
        try
        {
            await MeasureAsync(load, group, folder);
        }
        catch (Exception failure) when (failure is InvalidDataException or TimeoutException)
        {
            Console.Error.WriteLine($"rate: {load.Name}: {failure.Message}");
            status = 1;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}

return status;

string? Option(string name) => Array.IndexOf(args, name) is var at and >= 0 ? args[at + 1] : null;

static async Task<ISources> StartSourcesAsync(Load load, string folder) => load.Kind switch
{
    SourceKind.Docker => await ContainerSources.StartAsync(folder, load.Sources),
    SourceKind.Journal => await JournalSources.StartAsync(folder),
    SourceKind.Syslog or SourceKind.SyslogUdp => new SyslogSources(load.Sources, load.Kind == SourceKind.SyslogUdp),
    SourceKind.Host => new HostSources(
        await JournalSources.StartAsync(folder), await ContainerSources.StartAsync(folder, load.Sources - 1)),
    _ => new FileSources(folder, load.Sources),
};

async Task MeasureAsync(Load load, string[] measured, string folder)
{
    await using var sources = await StartSourcesAsync(load, folder);
    var nodes = measured.Select(program => new MeasuredNode(program)).ToList();
    try
    {
        foreach (var (number, node) in nodes.Index())
            await node.StartAsync(Path.GetFullPath(node.Name), Path.Combine(folder, $"node{number}"), load, sources);
        await sources.ReadByAsync(nodes.Count).WaitAsync(TimeSpan.FromMinutes(1));
        var feed = new Feed(load, sources);
        feed.Greet();
        foreach (var node in nodes) await node.ArrivedAsync(feed.Lines);
        var burstAt = feed.WriteBurst();
        foreach (var node in nodes) await node.ArrivedAsync(feed.Lines);
        var burst = load.Burst > 0 ? $", {load.Burst / Stopwatch.GetElapsedTime(burstAt).TotalSeconds:F0}/s" : "";
        var start = nodes.ConvertAll(node => node.Cost);
        await feed.RunAsync(first);
        var middle = nodes.ConvertAll(node => (node.Cost, node.Requests));
        foreach (var node in nodes) node.TakeLatencies(); // of the first lines
        foreach (var node in nodes) node.TakeContextSwitches();
        var linesBefore = feed.Lines;
        await feed.RunAsync(seconds - first);
        var lines = feed.Lines - linesBefore;
        var switches = nodes.ConvertAll(node => node.TakeContextSwitches());
        var end = nodes.ConvertAll(node => node.Cost);
        foreach (var node in nodes) await node.ArrivedAsync(feed.Lines);
        for (var i = 0; i < nodes.Count; i++)
        {
            var later = (seconds - first).TotalSeconds;
            var cores = (end[i].CpuSeconds - middle[i].Cost.CpuSeconds) / later;
            var (median, high) = nodes[i].TakeLatencies();
            var requests = (nodes[i].Requests - middle[i].Requests) / later;
            var metrics = nodes[i].Samples switch { null => "", 0 => ", no host metrics", var n => $", {n} samples" };
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"| {load.Name} | {nodes[i].Name} | {start[i].CpuSeconds:F2} "
                + $"| {(middle[i].Cost.CpuSeconds - start[i].CpuSeconds) / first.TotalSeconds:F4} | {cores:F4} "
                + $"| {(load.LinesPerSecond > 0 ? cores * 1e6 / load.LinesPerSecond : 0):F2} "
                + $"| {(lines > 0 ? (double)switches[i] / lines : 0):F2} "
                + $"| {end[i].Mebibytes} MB | {end[i].PrivateMebibytes} MB | {end[i].PeakMebibytes} MB "
                + $"| {median:F0} ms | {high:F0} ms | {requests:F1} | {feed.Lines} lines{burst}{metrics} |"));
        }
    }
    finally
    {
        foreach (var node in nodes) await node.DisposeAsync();
    }
}
