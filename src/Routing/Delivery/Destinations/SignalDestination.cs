using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Balancing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>The destination for one signal of an OpenTelemetry exporter.</summary>
internal sealed class SignalDestination(
    SignalHost host, NodeDelivery delivery, Func<OtlpEndpointOptions, IPushClient> open, IClusterWriters? writers,
    Func<string, bool>? isUndefined)
    : DestinationComponent<OtlpEndpointOptions, OtlpEndpointOptions>(host, delivery, writers, isUndefined)
{
    private bool _isUsed;

    private protected override Fault TooManyTenants =>
        DestinationFaults.TooManyHeaders.Create().With("limit", PassedValue.ValuesMax);

    /// <param name="endpoint">Null if the signal has no endpoint on this node. In a cluster, the writers may have
    /// one.</param>
    /// <param name="passed">Selects the header or user name of a received request that is stored as its tenant; null if
    /// requests have no tenant.</param>
    public async ValueTask SetEndpointAsync(OtlpEndpointOptions? endpoint, PassedValue? passed)
    {
        if (endpoint is null && !_isUsed && !IsInCluster) return;
        _isUsed = true;
        await ApplyAsync(endpoint is null ? [] : [endpoint], endpoints => SettingsOf(endpoints, passed));
    }

    /// <summary>Configures load balancing: this node sends each record directly to one of the backends.</summary>
    /// <param name="backends">The backends, in the order that the router's ring uses.</param>
    /// <param name="router">Chooses the backend of each record.</param>
    /// <param name="passed">Selects the header or user name of a received request that is stored as its tenant; null if
    /// requests have no tenant.</param>
    public ValueTask SetBackendsAsync(
        IReadOnlyList<OtlpEndpointOptions> backends, RecordRouter router, PassedValue? passed)
    {
        RemembersNames = false; // backlogs of removed backends are redistributed, not inherited
        return ApplyAsync(
            backends, endpoints => SettingsOf(endpoints, passed) with { Router = router, IsLocal = true });
    }

    protected override ValueTask ApplyAsync(OtlpEndpointOptions options, CancellationToken cancel) =>
        SetEndpointAsync(options, passed: null);

    private protected override long? GetAccount(OtlpEndpointOptions endpoint)
    {
        // Leave username_file out of the hash, so that it matches the hashes that existing spools have stored.
        var http = endpoint.Http;
        if (http.BasicAuth is { } basic) http = http with { BasicAuth = basic with { UsernameFile = "" } };
        return EndpointAccount.Hash(endpoint, endpoint.Headers, http, EndpointTenantOptions.None);
    }

    protected override EndpointSettings Open(OtlpEndpointOptions endpoint, string name, string host) => new()
    {
        Name = name,
        Host = host,
        Client = open(endpoint),
        Path = Uri.TryCreate(endpoint.Url, UriKind.Absolute, out var url) ? url.AbsolutePath : "",
        Timeout = endpoint.Timeout,
        BackoffMin = endpoint.Retry.InitialInterval,
        BackoffMax = endpoint.Retry.MaxInterval,
        BacklogTracesPerSecond = endpoint.Retry.BacklogTracesPerSecond,
        IsPaceConfigured = endpoint.Retry.ConfiguredPace is not null,
        // Wait briefly, so that small requests from several sources are merged.
        BatchWait = TimeSpan.FromMilliseconds(200),
    };

    private static DestinationSettings SettingsOf(IReadOnlyList<EndpointSettings> endpoints, PassedValue? passed) =>
        new() { Endpoints = endpoints, Passed = passed, TenantsMax = PassedValue.ValuesMax };
}

/// <summary>The component host for one signal's destination. It delegates to the exporter's host, but has its own id
/// and faults.</summary>
/// <param name="reported">Called when <see cref="Faults"/> changes.</param>
internal sealed class SignalHost(IComponentHost host, OtlpSignal signal, Action reported) : IComponentHost
{
    private volatile IReadOnlyList<Fault> _faults = [];

    /// <summary>The destination's id, which also determines the kind of its fragments.</summary>
    public string Id { get; } = OtlpSignals.DestinationOf(host.Id, signal);

    public TimeProvider Time => host.Time;

    public NodeEvents Events => host.Events;

    public Supervisor Supervisor => host.Supervisor;

    public LabelSets Labels => host.Labels;

    public IReadOnlyList<Fault> Faults => _faults;

    public void Export(object exports)
    {
        // The component exports one receiver for all signals.
    }

    public void Report(HealthState state, string message) => host.Report(state, message);

    void IComponentHost.Report(IReadOnlyList<Fault> faults, string activity)
    {
        _faults = faults;
        reported();
    }
}
