using System.Globalization;
using Weir.Bench.Samples;
using Weir.Bench.Throughput;
using Weir.Routing.Delivery.Cardinality;

// samples WEIR [--seconds N] [--alone] [--beside WEIR] [--vmagent BINARY] [--distinct] [--no-rules] [--guard]
// Has a Weir process and, beside it, Prometheus as an agent scrape the same targets and write to a sink that counts;
// prints what that cost each. With --alone there is no Prometheus. --guard compares Weir with and without series_guard.
const int Targets = 100;
if (args.FirstOrDefault() is not { } binary || !File.Exists(binary))
{
    Console.Error.WriteLine("samples: the first argument is the weir binary; bench/samples builds one");
    return 2;
}

var seconds = int.Parse(Option("--seconds") ?? "60", CultureInfo.InvariantCulture);
var folder = Directory.CreateTempSubdirectory("weir-samples-").FullName;
try
{
    await (args.Contains("--guard") ? MeasureGuardAsync() : MeasureAsync());
}
finally
{
    Directory.Delete(folder, recursive: true);
}

return 0;

string? Option(string name) => Array.IndexOf(args, name) is >= 0 and var at ? args[at + 1] : null;

async Task MeasureAsync()
{
    await using var targets = new ScrapeTargets(Targets) { AreDistinct = args.Contains("--distinct") };
    await using var sink = new SampleSink();
    await targets.StartAsync();
    await sink.StartAsync();
    var job = new ScrapeJob(targets.Addresses, HasRules: !args.Contains("--no-rules"));
    var (address, delivered) = sink.Open("weir");
    var (otherAddress, otherDelivered) = sink.Open("other");
    var (peerAddress, peerDelivered) = sink.Open("prometheus");
    var (vmagentAddress, vmagentDelivered) = sink.Open("vmagent");
    using var vmagent = Option("--vmagent") is { } path ? StartVmagent(path, job.ForVmagent(), vmagentAddress) : null;
    using var prometheus = args.Contains("--alone") ? null : StartPrometheus(job.ForPrometheus(peerAddress));
    using var weir = new WeirRun(Path.GetFullPath(binary), folder, "weir", job.ForWeir(address));
    using var other = Option("--beside") is { } beside
        ? new WeirRun(Path.GetFullPath(beside), folder, "other", job.ForWeir(otherAddress)) : null;
    List<Measurement> measured = [new("Weir", weir, delivered)];
    if (other is not null) measured.Add(new(Option("--beside")!, other, otherDelivered));
    if (vmagent is not null) measured.Add(new("vmagent", vmagent, vmagentDelivered));
    if (prometheus is not null) measured.Add(new("Prometheus agent", prometheus, peerDelivered));
    await WatchAsync(measured);
    foreach (var process in new[] { prometheus, vmagent, weir, other }.OfType<MeasuredProcess>())
        await process.StopAsync();
    Print(measured);
    if (prometheus is null) return;
    var (ours, peer) = (measured[0], measured[^1]);
    Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
        $"| Weir / Prometheus | {ours.CpuPerMillion / peer.CpuPerMillion:F2} "
        + $"| {ours.CpuPerMillionLater / peer.CpuPerMillionLater:F2} "
        + $"| {(double)ours.PeakMebibytes / peer.PeakMebibytes:F2} "
        + $"| {ours.MeanMebibytes / peer.MeanMebibytes:F2} | | | | |"));
}

async Task MeasureGuardAsync()
{
    const int Series = Targets * (ExposedPage.Series - ExposedPage.Dropped + 5); // with the series about the scrape
    await using var targets = new ScrapeTargets(Targets);
    await using var sink = new SampleSink();
    await targets.StartAsync();
    await sink.StartAsync();
    var job = new ScrapeJob(targets.Addresses, HasRules: true);
    var (address, delivered) = sink.Open("on");
    var (otherAddress, otherDelivered) = sink.Open("off");
    var guard = "series_guard { max_series = 200000 }";
    using var on = new WeirRun(Path.GetFullPath(binary), folder, "on", job.ForWeir(address, guard));
    using var off = new WeirRun(Path.GetFullPath(binary), folder, "off", job.ForWeir(otherAddress));
    List<Measurement> measured = [new("with series_guard", on, delivered), new("without", off, otherDelivered)];
    await WatchAsync(measured);
    await Task.WhenAll(on.StopAsync(), off.StopAsync());
    Print(measured);
    // The heaps of two equal processes differ by more than the guard's table, so it is measured by itself.
    var known = new SeriesSet();
    while (known.Count < Series) known.Add((ulong)Random.Shared.NextInt64(long.MinValue, long.MaxValue));
    Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
        $"\nseries_guard adds {100 * (measured[0].CpuPerMillion / measured[1].CpuPerMillion - 1):F1} % CPU. "
        + $"Its table takes {(double)known.Bytes / Series:F1} bytes for each of {Series} series"));
}

MeasuredProcess StartPrometheus(string configuration)
{
    var file = Path.Combine(folder, "prometheus.yml");
    File.WriteAllText(file, configuration);
    return new MeasuredProcess("prometheus",
    [
        "--enable-feature=agent", $"--config.file={file}", $"--storage.agent.path={Path.Combine(folder, "prometheus")}",
        "--web.listen-address=127.0.0.1:0", "--log.level=warn",
    ]);
}

MeasuredProcess StartVmagent(string path, string configuration, Uri sink)
{
    var file = Path.Combine(folder, "vmagent.yml");
    File.WriteAllText(file, configuration);
    return new MeasuredProcess(path,
    [
        $"-promscrape.config={file}", $"-remoteWrite.url={sink}", "-remoteWrite.forcePromProto",
        $"-remoteWrite.tmpDataPath={Path.Combine(folder, "vmagent")}", "-httpListenAddr=127.0.0.1:0",
        "-loggerLevel=WARN",
    ]);
}

async Task WatchAsync(List<Measurement> running)
{
    using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
    for (var second = 1; second <= seconds; second++)
    {
        await timer.WaitForNextTickAsync();
        foreach (var measurement in running) measurement.Read(second == seconds / 2);
    }
}

static void Print(List<Measurement> measured)
{
    Console.WriteLine("| | CPU s per million samples | in the second half | peak RSS | mean RSS | mean private "
        + "| samples | wire | requests |");
    Console.WriteLine("|---|---:|---:|---:|---:|---:|---:|---:|---:|");
    foreach (var measurement in measured) Console.WriteLine(measurement);
}
