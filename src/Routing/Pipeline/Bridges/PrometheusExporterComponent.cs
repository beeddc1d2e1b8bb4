using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Component <c>otelcol.exporter.prometheus</c>.</summary>
/// <remarks>The exported receiver stays the same object across reloads.</remarks>
public sealed class PrometheusExporterComponent(IComponentHost host)
    : Component<PrometheusExporterOptions>(host), ITelemetryReceiver
{
    private readonly RecentFaults _faults = new(host);
    private readonly SharedTotals _totals = new();
    private volatile PrometheusExporterOptions _options = new();

    public IInlet<TelemetryBatch> Open() => new Inlet(this);

    public override Task RunAsync(CancellationToken cancel) => _faults.RunAsync(cancel);

    protected override ValueTask ApplyAsync(PrometheusExporterOptions options, CancellationToken cancel)
    {
        _options = options;
        Host.Export(new TelemetryExports { Input = this });
        return ValueTask.CompletedTask;
    }

    /// <summary>Converts each batch synchronously, on the sender's loop.</summary>
    private sealed class Inlet(PrometheusExporterComponent owner) : ITelemetryInlet
    {
        private readonly SamplesFanOut _next = new(() => owner._options.ForwardTo);

        public async ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            if (batch.Signal != OtlpSignal.Metrics)
            {
                owner.Events.Ledger.Dropped(batch, owner.Id, "", "no metrics", batch.Count, 0);
                batch.Dispose();
                return;
            }

            var samples = new SampleBatch();
            var points = new PointSamples(
                owner.Labels, owner._options, samples, UnixNanoseconds.Of(owner.Time.GetUtcNow()))
            {
                SummedMetrics = batch.SummedMetrics, Totals = owner._totals,
            };
            points.Convert(batch.Open());
            if (points.SharedSeries is not null) owner._faults.Add(points.SharedSeries);
            owner.Events.Ledger.Dropped(batch, owner.Id, "", "delta or unknown points", points.Dropped, 0);
            if (points.DeltaMetric is { } metric)
                owner._faults.Add(TelemetryFaults.DeltaDropped.Create().With("metric", metric));
            if (points.InvalidHistogram is { } histogram)
                owner._faults.Add(TelemetryFaults.HistogramInvalid.Create().With("metric", histogram));
            ((IBatch)batch).HandOver(samples);
            await _next.SendAsync(samples, cancel);
        }

        public void Dispose() => _next.Dispose();
    }
}
