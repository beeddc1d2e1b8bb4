using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Processors;

/// <summary><c>otelcol.processor.deltatocumulative</c> converts delta metrics to cumulative ones.</summary>
[Component("otelcol.processor.deltatocumulative", Exports = typeof(TelemetryExports))]
internal sealed record DeltaToCumulativeOptions
{
    /// <summary>Time without points after which the total of a stream starts again.</summary>
    [Argument("max_stale")]
    [Range(Min = "1ms")]
    public TimeSpan StaleAfter { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Maximum streams; points of further streams are dropped. 0 leaves only the memory limit.</summary>
    [Argument("max_streams")]
    [Range(Min = "0")]
    public long StreamsMax { get; init; }

    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }
}

/// <summary>Component <c>otelcol.processor.deltatocumulative</c>.</summary>
/// <remarks>The exported receiver and the totals are kept across reloads.</remarks>
internal sealed class DeltaToCumulativeComponent(IComponentHost host)
    : Component<DeltaToCumulativeOptions>(host), ITelemetryReceiver
{
    /// <summary>The memory limit for totals, which is enough for about 400,000 sums.</summary>
    private const int BytesMax = 64 * 1024 * 1024;

    /// <summary>Totals get half of the room, because requests are parsed beside them.</summary>
    private const int RoomPerByte = 2;

    private readonly Lock _gate = new();
    private readonly DeltaStreams _streams = // guarded by _gate
        new(host.Events.Memory.Room.Fit(BytesMax, RoomPerByte).Value);
    private readonly RecentFaults _faults = new(host);
    private volatile DeltaToCumulativeOptions _options = new();

    public IInlet<TelemetryBatch> Open() => new Inlet(this);

    public override Task RunAsync(CancellationToken cancel) => _faults.RunAsync(cancel);

    protected override ValueTask ApplyAsync(DeltaToCumulativeOptions options, CancellationToken cancel)
    {
        _options = options;
        Host.Export(new TelemetryExports { Input = this });
        return ValueTask.CompletedTask;
    }

    private void Accumulate(TelemetryBatch batch)
    {
        DeltaResult result;
        lock (_gate) result = _streams.Accumulate(batch, _options, Time.GetElapsedTime(0));
        Events.Ledger.Dropped(batch, Id, "", "out of order", result.OutOfOrder, 0);
        Events.Ledger.Dropped(batch, Id, "", "stream limit", result.OverLimit, 0);
        if (result.OutOfOrder > 0)
            _faults.Add(TelemetryFaults.DeltaOutOfOrder.Create().With("metric", result.OutOfOrderMetric));
        if (result.OverLimit == 0) return;
        var limit = Events.Memory.Room.Fit(BytesMax, RoomPerByte);
        _faults.Add(TelemetryFaults.DeltaStreamLimit.Create()
            .With("metric", result.OverLimitMetric).With("streams", result.Streams)
            .WithPositive("memory", limit.IsLowered ? HeapRoom.GetMemoryLimitFor(BytesMax * RoomPerByte) : 0));
    }

    private sealed class Inlet(DeltaToCumulativeComponent owner) : IInlet<TelemetryBatch>
    {
        private readonly TelemetryFanOut _next = new(() => owner._options.Output);

        public bool HoldsLines => _next.HoldsLines;

        public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => _next.ReleaseAsync(ending, cancel);

        public ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            if (batch.Signal != OtlpSignal.Metrics) return _next.SendAsync(batch, cancel);
            owner.Accumulate(batch);
            if (batch.Count > 0) return _next.SendAsync(batch, cancel);
            batch.Dispose();
            return ValueTask.CompletedTask;
        }

        public void Dispose() => _next.Dispose();
    }
}
