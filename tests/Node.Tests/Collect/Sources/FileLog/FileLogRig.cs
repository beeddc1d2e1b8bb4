using System.Globalization;
using Weir.Node.Collect.Sources.FileLog;
using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Tests.Application.Wiring;
using Weir.Routing.Pipeline.Bridges;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;
using Weir.Support;
using Weir.Support.Otlp;
using Weir.Support.Sources;

namespace Weir.Node.Tests.Collect.Sources.FileLog;

/// <summary>Runs an <c>otelcol.receiver.filelog</c> from its text, and keeps the records. It can be killed.</summary>
/// <remarks>In the text, single quotes stand for double ones, and a semicolon for the end of a line.</remarks>
internal sealed class FileLogRig(TimeProvider? time = null, bool inotify = true) : IAsyncDisposable
{
    /// <summary>All files from their start, and records without attributes.</summary>
    public const string Plain = "include = ['DIR/**/*.log']; start_at = 'beginning'; include_file_name = false; ";

    public const string PodFile = "shop_cart-0_49cc7c1f-d370/app/3.log";

    private readonly FileWatches _watches = new(new RecordingLog(), inotify);
    private LedgerPositions _positions = new();
    private ConfiguredGraph? _graph;

    public string Folder { get; } = Directory.CreateTempSubdirectory("weir-filelog-").FullName;

    public ConfiguredGraph Graph => _graph ??= CreateGraph();

    public CollectingTelemetry Output { get; private set; } = new();

    public string[] Bodies => [.. Output.Records.Select(record => record.Body.StringValue)];

    /// <summary>Each record as its resource, attributes, body and whatever else it has.</summary>
    public string[] Described =>
    [
        .. from request in Output.All<LogsRequest>()
           from resource in request.ResourceLogs
           from record in resource.ScopeLogs.SelectMany(scope => scope.LogRecords)
           select Describe(resource.Resource, record),
    ];

    public string PathOf(string name) => Path.Combine(Folder, name);

    public void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
        File.AppendAllText(PathOf(name), text);
    }

    /// <param name="body">Arguments of the receiver. <c>DIR</c> is the folder.</param>
    /// <param name="more">Further components.</param>
    public Task StartAsync(string body, string output = "otelcol.exporter.debug.kept.input", string more = "") =>
        Graph.LoadAsync($$"""
            otelcol.receiver.filelog "t" {
              {{body}}
              output { logs = [{{output}}] }
            }
            otelcol.exporter.debug "kept" { }
            {{more}}
            """.Replace('\'', '"').Replace(';', '\n').Replace("DIR", Folder));

    public Task UntilAsync(int records) =>
        Output.UntilAsync($"{records} records", output => output.Records.Count >= records);

    /// <summary>Waits until the only file is read and sent up to there.</summary>
    public Task UntilReadAsync(long offset) => Graph.UntilAsync($"the file read up to {offset}",
        () => Graph.Ids.Any(id =>
            Graph[id].Status is IReadOnlyList<FileTailState> and [var file] && file.Position == offset));

    public Task UntilDurableAsync(string name, long offset) => Graph.UntilAsync($"{name} durable up to {offset}",
        () => _positions.Durable.Any(position => position.Offset == offset
            && position.Source.Key.StartsWith(PathOf(name) + "@", StringComparison.Ordinal)));

    /// <summary>Only the durable positions remain.</summary>
    public async Task KillAsync()
    {
        var durable = _positions.Durable;
        await Graph.DisposeAsync();
        (_graph, _positions, Output) = (null, new LedgerPositions(durable), new CollectingTelemetry());
    }

    /// <summary>Waits until the time that files get has moved on, at most some milliseconds.</summary>
    public void AwaitTick()
    {
        var (probe, now) = (PathOf("tick"), TimeProvider.System.GetUtcNow().UtcDateTime);
        do File.WriteAllText(probe, "");
        while (File.GetLastWriteTimeUtc(probe) <= now);
    }

    public async ValueTask DisposeAsync()
    {
        if (_graph is not null) await _graph.DisposeAsync();
        _watches.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    private static string Describe(Resource resource, LogRecord record)
    {
        var at = DateTimeOffset.UnixEpoch.AddTicks((long)record.TimeUnixNano / 100);
        string[] parts =
        [
            resource.Attributes.Count > 0 ? $"[{Describe(resource.Attributes)}]" : "",
            Describe(record.Attributes),
            $"<{Describe(record.Body)}>",
            record.TimeUnixNano > 0 ? at.ToString("yyyy-MM-dd HH:mm:ss.FFFFFFF", CultureInfo.InvariantCulture) : "",
            record.SeverityText.Length > 0 ? $"{record.SeverityText}:{(int)record.SeverityNumber}" : "",
            Convert.ToHexStringLower(record.TraceId.Span), Convert.ToHexStringLower(record.SpanId.Span),
            record.Flags > 0 ? $"flags:{record.Flags}" : "",
        ];
        return string.Join(' ', parts.Where(part => part.Length > 0));
    }

    private static string Describe(IEnumerable<KeyValue> pairs) => string.Join(' ',
        pairs.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => $"{pair.Key}={Describe(pair.Value)}"));

    private static string Describe(AnyValue? value) => value?.ValueCase switch
    {
        AnyValue.ValueOneofCase.IntValue => $"int:{value.IntValue}",
        AnyValue.ValueOneofCase.DoubleValue => $"double:{value.DoubleValue.ToString(CultureInfo.InvariantCulture)}",
        AnyValue.ValueOneofCase.KvlistValue => $"({Describe(value.KvlistValue.Values)})",
        AnyValue.ValueOneofCase.ArrayValue => string.Join(',', value.ArrayValue.Values.Select(one => Describe(one))),
        AnyValue.ValueOneofCase.StringValue => value.StringValue,
        _ => "nil",
    };

    private ConfiguredGraph CreateGraph()
    {
        var graph = new ConfiguredGraph(time);
        graph.Makers["otelcol.receiver.filelog"] = host => new FileLogSource(host, _positions, _watches);
        graph.Makers["loki.source.file"] = host => new FileSource(host, _positions, _watches);
        graph.Makers["local.file_match"] = host => new LocalFileMatch(host, _watches);
        graph.Makers["otelcol.exporter.debug"] = host => new Kept(host, Output);
        return graph;
    }

    private sealed class Kept(IComponentHost host, ITelemetryReceiver output) : Component<DebugExporterOptions>(host)
    {
        protected override ValueTask ApplyAsync(DebugExporterOptions options, CancellationToken cancel)
        {
            Host.Export(new TelemetryExports { Input = output });
            return ValueTask.CompletedTask;
        }
    }
}

/// <summary>Real time, in which only a test lets time pass for those who measure it. The clock then goes
/// ahead.</summary>
internal sealed class StoppedWatch : TimeProvider
{
    private long _ticks;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => TimeSpan.TicksPerDay + Volatile.Read(ref _ticks);

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddTicks(Volatile.Read(ref _ticks));

    public void Advance(TimeSpan by) => Interlocked.Add(ref _ticks, by.Ticks);
}
