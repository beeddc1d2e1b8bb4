using System.Diagnostics;
using Weir.Bench.Samples;
using Weir.Bench.Throughput;

namespace Weir.Bench.Rate;

/// <summary>One build under a load, with a sink of its own, and a broker where it needs one.</summary>
internal sealed class MeasuredNode : IAsyncDisposable
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(1);

    private readonly Sink _sink;
    private readonly SampleSink _sampleSink = new();
    private readonly List<double> _latencies = []; // milliseconds; under its own lock
    private readonly HashSet<long> _numbers = []; // of the delivered lines; under the same lock
    private Dictionary<string, long> _switches = [];
    private Delivered? _metrics;
    private WeirRun? _run;
    private Broker? _broker;

    public MeasuredNode(string name)
    {
        Name = name;
        _sink = new Sink(long.MaxValue, Note);
    }

    public string Name { get; }

    public long Requests => _sink.Requests;

    /// <summary>Delivered samples of host metrics; null if the load has none.</summary>
    public long? Samples => _metrics?.Samples;

    public ProcessCost Cost => _run!.Cost;

    public async Task StartAsync(string weir, string folder, Load load, ISources sources)
    {
        Directory.CreateDirectory(folder);
        var receiver = $"loki.{(load.Process.Length > 0 ? "process" : "write")}.bench.receiver";
        var configuration = sources.Configuration(receiver) + Case.Destination(await _sink.StartAsync());
        if (load.Process.Length > 0)
        {
            configuration +=
                $"\nloki.process \"bench\" {{\n{load.Process}\n\tforward_to = [loki.write.bench.receiver]\n}}\n";
        }

        if (load.IsInCluster)
        {
            _broker = new Broker(folder);
            configuration += $"\ncluster {{\n\tbroker = \"{_broker.Url}\"\n}}\n";
        }

        if (load.Kind == SourceKind.Host) configuration += await StartMetricsAsync();
        _run = new WeirRun(weir, folder, "weir", configuration);
    }

    /// <summary>Returns when so many lines have arrived, each exactly once.</summary>
    public async Task ArrivedAsync(long lines)
    {
        var started = Stopwatch.GetTimestamp();
        while (_sink.Entries < lines && Stopwatch.GetElapsedTime(started) < WaitMax)
        {
            if (_run!.Exited.IsCompleted) throw new InvalidDataException($"{Name} ended by itself");
            await Task.Delay(TimeSpan.FromMilliseconds(20));
        }

        lock (_latencies)
        {
            if (_numbers.Count == lines && _sink.Entries == lines) return;
            throw new InvalidDataException(
                $"{Name} delivered {_numbers.Count} of {lines} lines, and {_sink.Entries - _numbers.Count} duplicates");
        }
    }

    /// <summary>Milliseconds from the write of a line to its arrival, since the last call.</summary>
    /// <returns>The median and the 99th of 100.</returns>
    public (double Median, double High) TakeLatencies()
    {
        lock (_latencies)
        {
            if (_latencies.Count == 0) return default;
            _latencies.Sort();
            var found = (_latencies[_latencies.Count / 2], _latencies[_latencies.Count * 99 / 100]);
            _latencies.Clear();
            return found;
        }
    }

    /// <summary>Context switches since the last call. Threads that have ended meanwhile are left out.</summary>
    public long TakeContextSwitches()
    {
        var before = _switches;
        _switches = _run!.ReadContextSwitches();
        return _switches.Sum(thread => thread.Value - before.GetValueOrDefault(thread.Key));
    }

    public async ValueTask DisposeAsync()
    {
        if (_run is not null) await _run.StopAsync();
        _run?.Dispose();
        if (_broker is not null) await _broker.DisposeAsync();
        await _sink.DisposeAsync();
        await _sampleSink.DisposeAsync();
    }

    /// <returns>The components that send host metrics to the started sink.</returns>
    private async Task<string> StartMetricsAsync()
    {
        await _sampleSink.StartAsync();
        (var address, _metrics) = _sampleSink.Open("host");
        return $$"""
            prometheus.exporter.unix "bench" { }

            prometheus.scrape "bench" {
            	targets         = prometheus.exporter.unix.bench.targets
            	scrape_interval = "15s"
            	forward_to      = [prometheus.remote_write.bench.receiver]
            }

            prometheus.remote_write "bench" {
            	endpoint { url = "{{address}}" }
            }

            """;
    }

    private void Note(ReadOnlySpan<byte> line)
    {
        var latency = (TimeProvider.System.GetUtcNow().UtcDateTime - LogLines.TimeOf(line)).TotalMilliseconds;
        lock (_latencies)
        {
            _latencies.Add(latency);
            _numbers.Add(LogLines.ParseNumber(line));
        }
    }
}
