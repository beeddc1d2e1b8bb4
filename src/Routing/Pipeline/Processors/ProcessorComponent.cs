using Weir.Protocol.Otlp;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>A pure processing step for OTLP requests, without I/O or awaits.</summary>
public interface ITelemetryStep
{
    /// <summary>Changes a request, or removes records from it.</summary>
    /// <returns>The number of records that were removed.</returns>
    int Apply(OtlpSignal signal, OtlpMessage request, StepFaults faults);

    /// <summary>Applies the step to a batch. A step that needs the request's sender or headers overrides this
    /// method.</summary>
    int Apply(TelemetryBatch batch, StepFaults faults) => Apply(batch.Signal, batch.Open(), faults);
}

/// <summary>Arguments of an <c>otelcol.processor</c>.</summary>
public interface IProcessorOptions
{
    TelemetryOutputOptions Output { get; }

    /// <returns>Null if requests pass unchanged.</returns>
    ITelemetryStep? CreateStep();
}

/// <summary>Counts the records for which a statement or condition fails, and logs each failing statement
/// once.</summary>
public sealed class StepFaults(IComponentHost host)
{
    /// <summary>The maximum number of distinct statements that are logged.</summary>
    private const int CausesMax = 100;

    private readonly Lock _gate = new();
    private readonly HashSet<string> _said = new(StringComparer.Ordinal);
    private readonly Metric _count = host.Events.Metrics.Counter("weir_otelcol_processor_errors_total",
        "Records for which a statement or condition failed; they were forwarded unchanged.", "component_id")
        .With(host.Id);

    /// <summary>The clock for statements that use the current time.</summary>
    public TimeProvider Time => host.Time;

    /// <param name="cause">The statement.</param>
    /// <param name="isSilent">Whether the failure is only counted, and not logged.</param>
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

/// <summary>A component that changes or drops telemetry. It runs on the sender's loop.</summary>
/// <remarks>The exported receiver stays the same object across reloads.</remarks>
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
                // An emptied batch must still be sent if a later stage holds lines, because that stage has to move the
                // position of each checkpoint back to before those lines.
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
