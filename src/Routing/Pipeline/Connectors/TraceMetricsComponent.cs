using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>Aggregates metrics from traces. Not thread-safe.</summary>
public interface ITraceMetrics
{
    /// <summary>Whether there is nothing to report until more spans arrive.</summary>
    bool IsQuiet { get; }

    /// <summary>The limit on series, which the component lowers to fit the heap.</summary>
    int SeriesMax { get; set; }

    /// <summary>The heap that one series takes.</summary>
    int SeriesBytes { get; }

    int SeriesCount { get; }

    /// <param name="request">An encoded export request with traces.</param>
    /// <param name="now">Nanoseconds since the Unix epoch, as in <see cref="Collect"/>.</param>
    void Add(ReadOnlySpan<byte> request, long now);

    /// <returns>Export requests with metrics, in the order in which they must be sent.</returns>
    IReadOnlyList<OtlpMessage> Collect(long now);
}

/// <summary>Arguments of a connector from traces to metrics.</summary>
public interface ITraceMetricsOptions<in TSelf>
{
    /// <summary>Time between two reports.</summary>
    TimeSpan FlushInterval { get; }

    TelemetryOutputOptions Output { get; }

    /// <summary>Whether <paramref name="others"/> aggregates spans in the same way as these options, so that the values
    /// aggregated so far can be kept across a reload.</summary>
    bool CountAs(TSelf others);

    ITraceMetrics Create();
}

/// <summary>A connector that aggregates metrics from spans, and reports them once per interval.</summary>
/// <remarks>The exported receiver stays the same object across reloads.</remarks>
public sealed class TraceMetricsComponent<TOptions>(IComponentHost host)
    : Component<TOptions>(host), ITelemetryReceiver, ILossCounter
    where TOptions : class, ITraceMetricsOptions<TOptions>, new()
{
    /// <summary>The interval to use if 0 is configured. That value means "at once", but a busy node must not report all
    /// series after each batch.</summary>
    private static readonly TimeSpan IntervalMin = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Signal _seen = new();
    private volatile TOptions _options = new();
    private ITraceMetrics? _metrics; // guarded by _gate, like the next field
    private MemoryLimit _limit;

    string ILossCounter.Source => Id;

    private long Now => UnixNanoseconds.Of(Time.GetUtcNow());

    public IInlet<TelemetryBatch> Open() => new Inlet(this);

    /// <summary>Sends a report after each interval, and sleeps while there is nothing to report.</summary>
    public override async Task RunAsync(CancellationToken cancel)
    {
        using var next = new TelemetryFanOut(() => _options.Output);
        while (true)
        {
            while (IsQuiet()) await _seen.WaitAsync(cancel);
            var interval = _options.FlushInterval;
            await Task.Delay(interval > TimeSpan.Zero ? interval : IntervalMin, Time, cancel);
            using var grace = new SendGrace(isBlocked: () => false, Time, cancel);
            foreach (var request in Collect())
                await next.SendAsync(new TelemetryBatch(OtlpSignal.Metrics, request) { Losses = this }, grace.Token);
        }
    }

    void ILossCounter.GiveUp(int lines) => Events.Ledger.Missed(Id, "given up", lines);

    protected override ValueTask ApplyAsync(TOptions options, CancellationToken cancel)
    {
        lock (_gate)
        {
            if (_metrics is null || !options.CountAs(_options))
            {
                _metrics = options.Create();
                _limit = Events.Memory.Room.Fit(_metrics.SeriesMax, _metrics.SeriesBytes);
                _metrics.SeriesMax = _limit.Value;
            }
        }

        _options = options;
        Host.Export(new TelemetryExports { Input = this });
        return ValueTask.CompletedTask;
    }

    private bool IsQuiet()
    {
        lock (_gate) return _metrics is null || _metrics.IsQuiet;
    }

    private IReadOnlyList<OtlpMessage> Collect()
    {
        lock (_gate) return _metrics?.Collect(Now) ?? [];
    }

    private void See(ReadOnlySpan<byte> traces)
    {
        lock (_gate)
        {
            _metrics?.Add(traces, Now);
            if (_limit.IsLowered && _metrics?.SeriesCount >= _limit.Value)
                Host.ReportLimit(_limit.CreateFault("series", "spans of further ones are only counted in total"));
        }

        _seen.Set();
    }

    private sealed class Inlet(TraceMetricsComponent<TOptions> owner) : ITelemetryInlet
    {
        public ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            if (batch.Signal == OtlpSignal.Traces) owner.See(batch.Request);
            batch.Dispose();
            return ValueTask.CompletedTask;
        }

        public void Dispose()
        {
            // The inlet has nothing to release.
        }
    }
}
