using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>Component <c>otelcol.connector.spanlogs</c>.</summary>
/// <remarks>The exported receiver stays the same object across reloads.</remarks>
public sealed class SpanLogsComponent(IComponentHost host) : Component<SpanLogsOptions>(host), ITelemetryReceiver
{
    private volatile SpanLogsOptions _options = new();

    public IInlet<TelemetryBatch> Open() => new Inlet(this);

    protected override ValueTask ApplyAsync(SpanLogsOptions options, CancellationToken cancel)
    {
        _options = options;
        Host.Export(new TelemetryExports { Input = this });
        return ValueTask.CompletedTask;
    }

    /// <summary>Converts each batch synchronously, on the sender's loop.</summary>
    private sealed class Inlet(SpanLogsComponent owner) : IInlet<TelemetryBatch>
    {
        private readonly TelemetryFanOut _next = new(() => owner._options.Output);

        public bool HoldsLines => _next.HoldsLines;

        public async ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            if (batch.Signal != OtlpSignal.Traces || new SpanLogs(owner._options).Convert(batch.Open()) is not { } logs)
            {
                batch.Dispose();
                return;
            }

            var records = new TelemetryBatch(OtlpSignal.Logs, logs) { Metadata = batch.Metadata };
            ((IBatch)batch).HandOver(records);
            await _next.SendAsync(records, cancel);
        }

        public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => _next.ReleaseAsync(ending, cancel);

        public void Dispose() => _next.Dispose();
    }
}
