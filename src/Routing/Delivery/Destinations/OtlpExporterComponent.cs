using Weir.Protocol.Otlp;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>An OpenTelemetry exporter with one endpoint for each signal.</summary>
public sealed class OtlpExporterComponent<TOptions> : Component<TOptions>, ITelemetryReceiver
    where TOptions : class, IOtlpExporterOptions
{
    private readonly SignalDestinations _signals;
    private readonly bool _isFleetHost;
    private volatile Fault? _roleWarning;

    /// <param name="open">Creates the client of an endpoint. The component disposes of it.</param>
    public OtlpExporterComponent(
        IComponentHost host, NodeDelivery delivery, Func<OtlpEndpointOptions, IPushClient> open,
        IClusterWriters? writers = null, Func<string, bool>? isUndefined = null)
        : base(host)
    {
        _signals = new SignalDestinations(host, delivery, open, Report, writers, isUndefined);
        _isFleetHost = isUndefined is not null && writers is null && !delivery.UsesBroker;
    }

    /// <summary>The lanes of all signals.</summary>
    public override object? Status => _signals.Lanes;

    bool ITelemetryReceiver.ParsesRequests => false;

    public IInlet<TelemetryBatch> Open() => _signals.Open();

    public override void Reloaded() => _signals.Reloaded();

    public override Task RunAsync(CancellationToken cancel) => _signals.RunAsync(cancel);

    public override async ValueTask DisposeAsync()
    {
        await _signals.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override async ValueTask ApplyAsync(TOptions options, CancellationToken cancel)
    {
        // If a signal has no endpoint, a source that sends that signal is blocked. If the source also feeds a
        // destination that has an endpoint, the signal's data is dropped and counted instead.
        foreach (var signal in Enum.GetValues<OtlpSignal>())
            await _signals[signal].SetEndpointAsync(options.EndpointOf(signal), options.ClientOptions?.Passed);
        if (_isFleetHost && RoleWarnings.ListOnHost(options, []).FirstOrDefault() is var warning
            && warning != _roleWarning)
        {
            _roleWarning = warning;
            Report();
        }

        Host.Export(new TelemetryExports { Input = this });
    }

    private void Report() =>
        Host.Report(_roleWarning is { } warning ? [.. _signals.Faults, warning] : _signals.Faults, "delivering");
}
