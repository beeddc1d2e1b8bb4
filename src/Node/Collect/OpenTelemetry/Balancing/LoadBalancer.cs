using Weir.Node.Collect.Sources;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Balancing;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.OpenTelemetry.Balancing;

/// <summary>Runs <c>otelcol.exporter.loadbalancing</c>: keeps the endpoints of its destinations in step with a
/// resolver.</summary>
/// <remarks>It always pushes from this node, even in a fleet, because the writers do not know the backends that a host
/// sees.</remarks>
/// <seealso href="docs/decisions/0064-load-balancing.md"/>
internal sealed class LoadBalancer : Component<LoadBalancingOptions>, ITelemetryReceiver
{
    private readonly SignalDestinations _signals;
    private readonly BackendResolver _resolver;
    private readonly RunningArguments<LoadBalancingOptions> _arguments = new();
    private readonly SemaphoreSlim _turn = new(1); // serialises reloads and resolutions
    private readonly Lock _reporting = new();
    private string[] _backends = []; // guarded by _turn
    private volatile Fault? _fault;

    /// <param name="open">Makes the client of a backend; the component disposes it.</param>
    public LoadBalancer(
        IComponentHost host, NodeDelivery delivery, Func<OtlpEndpointOptions, IPushClient> open,
        BackendResolver resolver)
        : base(host)
    {
        _signals = new SignalDestinations(host, delivery, open, Report);
        _resolver = resolver;
    }

    /// <summary>The lanes of all signals and backends.</summary>
    public override object? Status => _signals.Lanes;

    public IInlet<TelemetryBatch> Open() => _signals.Open();

    public override Task RunAsync(CancellationToken cancel) =>
        Supervision.RunAllAsync([_signals.RunAsync, either => _arguments.RunAsync(FollowAsync, either)], cancel);

    public override async ValueTask DisposeAsync()
    {
        await _signals.DisposeAsync();
        _turn.Dispose();
        await base.DisposeAsync();
    }

    protected override async ValueTask ApplyAsync(LoadBalancingOptions options, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            var isSameResolver = OptionEquality.AreEqual(_arguments.Current?.Resolver, options.Resolver);
            var backends = isSameResolver ? _backends : BackendAddress.Sort(options.Resolver.Static?.Hostnames ?? []);
            await SetBackendsAsync(options, backends);
            await _arguments.ReplaceAsync(options, goesOn: isSameResolver);
            if (!isSameResolver)
            {
                _fault = options.Resolver.Static is { Hostnames: [] } ? TelemetryFaults.NoBackend.Create() : null;
                Report();
            }
        }
        finally
        {
            _turn.Release();
        }

        Host.Export(new TelemetryExports { Input = this });
    }

    private Task FollowAsync(LoadBalancingOptions options, CancellationToken replaced) =>
        _resolver.FollowAsync(options.Resolver, found => TakeAsync(found, replaced), replaced);

    private async Task TakeAsync(Resolution found, CancellationToken replaced)
    {
        await _turn.WaitAsync(replaced);
        try
        {
            // a reload may have replaced this resolver while we waited for the lock
            replaced.ThrowIfCancellationRequested();
            var options = _arguments.Current!;
            var all = found.Backends is null ? _backends : BackendAddress.Sort(found.Backends);
            var backends = all[..Math.Min(all.Length, BackendAddress.BackendsMax)];
            if (!backends.SequenceEqual(_backends)) await SetBackendsAsync(options, backends);
            Events.Metrics.Counter("otelcol_loadbalancer_num_resolutions_total",
                "Number of backend resolutions.", "component_id", "resolver", "success")
                .With(Id, options.Resolver.Kind, found.Backends is null ? "false" : "true").Increment();
            var fault = backends.Length == 0 ? found.Fault
                // only a warning, because the previous backends stay in use
                : found.Backends is null ? found.Fault with { Level = FaultLevel.Warning }
                : all.Length > backends.Length
                    ? TelemetryFaults.TooManyBackends.Create().With("used", backends.Length).With("found", all.Length)
                : null;
            if (fault == _fault) return;
            _fault = fault;
            Report();
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <exception cref="ComponentException">A certificate cannot be read.</exception>
    private async ValueTask SetBackendsAsync(LoadBalancingOptions options, string[] backends)
    {
        var otlp = options.Protocol.Otlp;
        var router = new RecordRouter(new BackendRing(backends, options.RingSize), options.RoutingKey);
        var exporters = Array.ConvertAll(backends, otlp.For);
        foreach (var signal in Enum.GetValues<OtlpSignal>())
        {
            await _signals[signal].SetBackendsAsync(
                [.. exporters.Select(exporter => exporter.EndpointOf(signal)!)], router, otlp.Client.Passed);
        }

        var kind = options.Resolver.Kind;
        var count = Events.Metrics.Gauge(
            "otelcol_loadbalancer_num_backends", "Backends in use.", "component_id", "resolver");
        if (_arguments.Current is { } before) count.With(Id, before.Resolver.Kind).Set(0);
        count.With(Id, kind).Set(backends.Length);
        if (backends.SequenceEqual(_backends)) return;
        Log.Write(LogSeverity.Info, Id, "the backends have changed",
            new LogField("added", string.Join(' ', backends.Except(_backends))),
            new LogField("removed", string.Join(' ', _backends.Except(backends))));
        _backends = backends;
        Events.Metrics.Counter("otelcol_loadbalancer_num_backend_updates_total",
            "Number of changes to the list of backends.", "component_id", "resolver").With(Id, kind).Increment();
    }

    private void Report()
    {
        lock (_reporting) Host.Report(_fault is { } own ? [own, .. _signals.Faults] : _signals.Faults, "delivering");
    }
}
