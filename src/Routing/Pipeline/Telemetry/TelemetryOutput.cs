using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Telemetry;

/// <summary>
/// <c>output</c> lists the components that receive the telemetry. A signal without a receiver is dropped.
/// </summary>
public sealed record TelemetryOutputOptions
{
    /// <summary>Receivers of log records.</summary>
    [Argument("logs")]
    public IReadOnlyList<ITelemetryReceiver> Logs { get; init; } = [];

    /// <summary>Receivers of metrics.</summary>
    [Argument("metrics")]
    public IReadOnlyList<ITelemetryReceiver> Metrics { get; init; } = [];

    /// <summary>Receivers of spans.</summary>
    [Argument("traces")]
    public IReadOnlyList<ITelemetryReceiver> Traces { get; init; } = [];

    public IReadOnlyList<ITelemetryReceiver> Of(OtlpSignal signal) => signal switch
    {
        OtlpSignal.Logs => Logs,
        OtlpSignal.Metrics => Metrics,
        _ => Traces,
    };
}

/// <summary>The block has no effect: the metrics of these components have few series.</summary>
public sealed record DebugMetricsOptions
{
    [Argument("disable_high_cardinality_metrics")]
    public bool DisableHighCardinality { get; init; } = true;

    [Argument("level")]
    public string Level { get; init; } = "";
}

/// <summary>Exports of a component that receives telemetry.</summary>
public sealed record TelemetryExports
{
    /// <summary>Receiver for telemetry.</summary>
    [Export("input")]
    public required ITelemetryReceiver Input { get; init; }
}

/// <summary>Sends each batch to the receivers that an <c>output</c> block lists for its signal. The block is read again
/// for each batch.</summary>
public sealed class TelemetryFanOut(Func<TelemetryOutputOptions> output) : IInlet<TelemetryBatch>
{
    private readonly FanOut<TelemetryBatch>[] _signals =
    [
        new(() => output().Logs), new(() => output().Metrics), new(() => output().Traces),
    ];

    /// <inheritdoc/>
    public bool HoldsLines => Array.Exists(_signals, static signal => signal.HoldsLines);

    /// <inheritdoc/>
    public async ValueTask ReleaseAsync(bool ending, CancellationToken cancel)
    {
        foreach (var signal in _signals) await signal.ReleaseAsync(ending, cancel);
    }

    /// <inheritdoc/>
    public ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel) =>
        _signals[(int)batch.Signal].SendAsync(batch, cancel);

    public void Dispose()
    {
        foreach (var signal in _signals) signal.Dispose();
    }
}
