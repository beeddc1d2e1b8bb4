using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Pipeline.Components;

/// <summary>The input of a component that receives OTLP logs, metrics or traces. The <c>output</c> block of an
/// OpenTelemetry component lists such receivers.</summary>
[TypeName("otelcol.Consumer")]
public interface ITelemetryReceiver : IReceiver<TelemetryBatch>
{
    /// <summary>Whether the component parses requests, which takes many times their size. A source sends it large
    /// requests in parts.</summary>
    internal bool ParsesRequests => true;
}

/// <summary>The connection over which one source sends OTLP telemetry to a component, for components that never hold
/// lines back. Only a conversion to lines can lead to held lines.</summary>
public interface ITelemetryInlet : IInlet<TelemetryBatch>
{
    bool IInlet<TelemetryBatch>.HoldsLines => false;

    ValueTask IInlet<TelemetryBatch>.ReleaseAsync(bool ending, CancellationToken cancel) => ValueTask.CompletedTask;
}
