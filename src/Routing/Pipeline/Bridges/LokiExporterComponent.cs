using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Component <c>otelcol.exporter.loki</c>.</summary>
/// <remarks>The exported receiver stays the same object across reloads.</remarks>
public sealed class LokiExporterComponent(IComponentHost host)
    : Component<LokiExporterOptions>(host), ITelemetryReceiver
{
    private volatile IReadOnlyList<ILogsReceiver> _receivers = [];

    public IInlet<TelemetryBatch> Open() => new Inlet(this);

    protected override ValueTask ApplyAsync(LokiExporterOptions options, CancellationToken cancel)
    {
        _receivers = options.ForwardTo;
        Host.Export(new TelemetryExports { Input = this });
        return ValueTask.CompletedTask;
    }

    /// <summary>Converts each batch synchronously, on the sender's loop.</summary>
    private sealed class Inlet(LokiExporterComponent owner) : IInlet<TelemetryBatch>
    {
        private readonly FanOut _next = new(() => owner._receivers);
        private readonly RecordLines _lines = new(owner.Labels);

        public bool HoldsLines => _next.HoldsLines;

        public async ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            if (batch.Signal != OtlpSignal.Logs)
            {
                owner.Events.Ledger.Dropped(batch, owner.Id, "", "no logs", batch.Count, 0);
                batch.Dispose();
                return;
            }

            var lines = _lines.Convert(batch.Request, UnixNanoseconds.Of(owner.Time.GetUtcNow()));
            // If a stage holds back a line, the source must resume before the whole request.
            if (batch.Checkpoint is { } checkpoint)
                foreach (ref var entry in lines.Entries) entry.Resume = batch.Resume ?? checkpoint.Position.Offset - 1;
            ((IBatch)batch).HandOver(lines);
            await _next.SendAsync(lines, cancel);
        }

        public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => _next.ReleaseAsync(ending, cancel);

        public void Dispose()
        {
            _lines.Dispose();
            _next.Dispose();
        }
    }
}
