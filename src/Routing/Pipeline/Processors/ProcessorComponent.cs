using Weir.Protocol.Otlp;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>A pure step over requests: no I/O, no await, no clock.</summary>
public interface ITelemetryStep
{
    /// <summary>Changes a request, or removes records from it.</summary>
    /// <returns>Records that it has removed.</returns>
    int Apply(OtlpSignal signal, OtlpMessage request, StepFaults faults);

    /// <summary>The same, for a step that also wants to know where a request came from.</summary>
    int Apply(TelemetryBatch batch, StepFaults faults) => Apply(batch.Signal, batch.Open(), faults);
}

/// <summary>Arguments of an <c>otelcol.processor</c>.</summary>
public interface IProcessorOptions
{
    TelemetryOutputOptions Output { get; }

    /// <returns>Null where requests go on as they are.</returns>
    ITelemetryStep? CreateStep();
}

/// <summary>Counts what a step could not do with a record, and says it once for each cause.</summary>
public sealed class StepFaults(IComponentHost host)
{
    /// <summary>Causes that are remembered.</summary>
    private const int CausesMax = 100;

    private readonly Lock _gate = new();
    private readonly HashSet<string> _said = new(StringComparer.Ordinal);
    private readonly Metric _count = host.Events.Metrics.Counter("weir_otelcol_processor_errors_total",
        "Records for which a statement or condition failed; they were forwarded unchanged.", "component_id")
        .With(host.Id);

    /// <summary>The clock of whoever runs the step.</summary>
    public TimeProvider Time => host.Time;

    /// <param name="cause">The statement.</param>
    /// <param name="isSilent">Only counted.</param>
    public void Add(string cause, string fault, bool isSilent = false)
    {
        _count.Increment();
        if (isSilent) return;
        lock (_gate)
        {
            if (_said.Count >= CausesMax || !_said.Add(cause)) return;
        }

        host.Events.Log.Write(LogSeverity.Warn, host.Id,
            "a statement failed for some records, which are forwarded unchanged",
            new LogField("statement", cause), new LogField("error", fault));
    }
}

/// <summary>A component that changes or drops telemetry, on the loop of whoever sends.</summary>
/// <remarks>The receiver stays the same over reloads.</remarks>
public sealed class ProcessorComponent<TOptions>(IComponentHost host) : Component<TOptions>(host), ITelemetryReceiver
    where TOptions : class, IProcessorOptions
{
    private readonly StepFaults _faults = new(host);
    private volatile ITelemetryStep? _step;
    private volatile TelemetryOutputOptions _output = new();

    public IInlet<TelemetryBatch> Open() => new Inlet(this);

    protected override ValueTask ApplyAsync(TOptions options, CancellationToken cancel)
    {
        _step = options.CreateStep();
        _output = options.Output;
        Host.Export(new TelemetryExports { Input = this });
        return ValueTask.CompletedTask;
    }

    /// <summary>Applies the step, then sends on what is left.</summary>
    private sealed class Inlet(ProcessorComponent<TOptions> owner) : IInlet<TelemetryBatch>
    {
        private readonly TelemetryFanOut _next = new(() => owner._output);

        public bool HoldsLines => _next.HoldsLines;

        public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => _next.ReleaseAsync(ending, cancel);

        public async ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            if (owner._step is { } step)
            {
                var removed = step.Apply(batch, owner._faults);
                owner.Events.Ledger.Dropped(batch, owner.Id, "", "processor", removed, 0);
                // A stage that keeps lines has to see each checkpoint, to hold it back.
                if (removed > 0 && batch.Count == 0 && !_next.HoldsLines)
                {
                    batch.Dispose();
                    return;
                }
            }

            await _next.SendAsync(batch, cancel);
        }

        public void Dispose() => _next.Dispose();
    }
}
