using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>The level of detail that <c>otelcol.exporter.debug</c> logs.</summary>
[AnyCase]
public enum DebugVerbosity
{
    /// <summary>Logs only the number of records in a request.</summary>
    Basic,
    Normal,

    /// <summary>Logs every record.</summary>
    Detailed,
}

/// <summary><c>otelcol.exporter.debug</c> writes the telemetry that it receives to Weir's log.</summary>
[Component("otelcol.exporter.debug", Exports = typeof(TelemetryExports))]
public sealed record DebugExporterOptions
{
    /// <summary><c>basic</c> logs the number of records in a request. <c>normal</c> and <c>detailed</c> also log each
    /// record.</summary>
    [Argument("verbosity")]
    public DebugVerbosity Verbosity { get; init; }

    /// <summary>Number of requests logged each second before sampling starts.</summary>
    [Argument("sampling_initial")]
    public int SamplingInitial { get; init; } = 2;

    /// <summary>After the first <c>sampling_initial</c> requests of a second, every Nth further request is logged; 0
    /// for none.</summary>
    [Argument("sampling_thereafter")]
    public int SamplingThereafter { get; init; } = 1;

    /// <summary>Has no effect: output always goes to Weir's log.</summary>
    [Argument("use_internal_logger")]
    public bool UsesInternalLogger { get; init; } = true;

    /// <summary>Has no effect: output always goes to Weir's log.</summary>
    [Argument("output_paths")]
    public IReadOnlyList<string> OutputPaths { get; init; } = [];

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }
}

/// <summary>Component <c>otelcol.exporter.debug</c>: writes the telemetry that it receives to Weir's own log, for
/// debugging a pipeline.</summary>
public sealed class DebugExporterComponent(IComponentHost host)
    : Component<DebugExporterOptions>(host), ITelemetryReceiver
{
    private readonly Lock _gate = new();
    private volatile DebugExporterOptions _options = new();
    private long _secondBegan; // when the current sampling second began, on the monotonic clock
    private long _inSecond; // the number of requests in the current sampling second

    public IInlet<TelemetryBatch> Open() => new Inlet(this);

    protected override ValueTask ApplyAsync(DebugExporterOptions options, CancellationToken cancel)
    {
        _options = options;
        Host.Export(new TelemetryExports { Input = this });
        return ValueTask.CompletedTask;
    }

    private bool IsShown(DebugExporterOptions options)
    {
        lock (_gate)
        {
            if (_inSecond == 0 || Time.GetElapsedTime(_secondBegan).TotalSeconds >= 1)
                (_secondBegan, _inSecond) = (Time.GetTimestamp(), 0);
            var beyond = ++_inSecond - options.SamplingInitial;
            return beyond <= 0 || (options.SamplingThereafter > 0 && beyond % options.SamplingThereafter == 0);
        }
    }

    private void Print(TelemetryBatch batch)
    {
        if (!Log.IsEnabled(LogSeverity.Info) || !IsShown(_options)) return;
        Log.Print(Id, $"received {batch.Signal.ToString().ToLowerInvariant()}", new LogField("count", batch.Count));
        if (_options.Verbosity == DebugVerbosity.Basic) return;
        var reader = new ExportRecordReader(batch.Request);
        while (reader.TryRead())
            Log.Print(Id, "record", new LogField("record", OtlpJsonWriter.RecordText(batch.Signal, reader.Record)));
    }

    /// <summary>Prints and disposes each batch.</summary>
    private sealed class Inlet(DebugExporterComponent owner) : ITelemetryInlet
    {
        public ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            owner.Print(batch);
            batch.Dispose();
            return ValueTask.CompletedTask;
        }

        public void Dispose()
        {
            // The inlet has nothing to release.
        }
    }
}
