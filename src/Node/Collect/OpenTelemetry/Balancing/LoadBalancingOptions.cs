using Weir.Routing.Configuration.Binding;
using Weir.Routing.Delivery.Balancing;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.OpenTelemetry.Balancing;

/// <summary>
/// <c>otelcol.exporter.loadbalancing</c> spreads logs, metrics and traces over several backends, using OTLP over gRPC.
/// Records with the same routing key go to the same backend.
/// </summary>
[Component("otelcol.exporter.loadbalancing", Exports = typeof(TelemetryExports))]
public sealed record LoadBalancingOptions : IValidated
{
    /// <summary>Property of a record that selects its backend.</summary>
    [Argument("routing_key")]
    public RoutingKey RoutingKey { get; init; }

    /// <summary>Only in Weir. Number of positions on the hash ring that assigns routing keys to backends: 36000 as in
    /// Alloy 1.11 to 1.18, or 131071 as in later collectors.</summary>
    [Argument("ring_size")]
    public int RingSize { get; init; } = BackendRing.Size;

    /// <summary>Has no effect: requests go to the spool, and <c>timeout</c> of <c>otlp</c> limits the wait for a
    /// backend.</summary>
    [Argument("timeout")]
    public TimeSpan Timeout { get; init; }

    /// <summary>Where the backends come from. It has exactly one block.</summary>
    [Block("resolver", Required = true)]
    public BackendResolverOptions Resolver { get; init; } = new();

    [Block("protocol")]
    public BackendProtocolOptions Protocol { get; init; } = new();

    /// <summary>Has no effect: the backlog of a removed backend always moves to the other backends.</summary>
    [Block("retry_on_failure")]
    public OtlpRetryOptions? Retry { get; init; }

    [Block("sending_queue")]
    public SendingQueueOptions? Queue { get; init; }

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (RingSize is not (BackendRing.Size or BackendRing.FormerSize))
            problems.Add("ring_size", $"it must be {BackendRing.Size} or {BackendRing.FormerSize}");
    }
}

/// <summary>Protocol used to send to the backends.</summary>
public sealed record BackendProtocolOptions
{
    [Block("otlp")]
    public BackendOtlpOptions Otlp { get; init; } = new();
}

/// <summary>The settings of each backend.</summary>
public sealed record BackendOtlpOptions
{
    /// <summary>Request timeout; 0 for no limit.</summary>
    [Argument("timeout")]
    [Wait]
    [Range(Min = "0s")]
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    [Block("client")]
    public BackendClientOptions Client { get; init; } = new();

    [Block("retry")]
    public OtlpRetryOptions Retry { get; init; } = new();

    [Block("queue")]
    public SendingQueueOptions? Queue { get; init; }

    /// <summary>Creates the options of an OTLP exporter for one backend.</summary>
    internal OtlpGrpcOptions For(string backend) =>
        new() { Client = Client.For(backend), Timeout = Timeout, Retry = Retry };
}

/// <summary>The client of <c>otelcol.exporter.otlp</c>, without its endpoint.</summary>
public sealed record BackendClientOptions : OtlpClientOptions, IValidated
{
    /// <summary>Sent as <c>:authority</c>, and the name that the certificate must have. Defaults to the backend's
    /// address.</summary>
    [Argument("authority")]
    public string Authority { get; init; } = "";

    /// <summary>Has no effect: a lane has one connection.</summary>
    [Argument("balancer_name")]
    public string BalancerName { get; init; } = "round_robin";

    /// <summary>Has no effect: requests wait in the spool until the backend is ready.</summary>
    [Argument("wait_for_ready")]
    public bool WaitForReady { get; init; }

    [Block("keepalive")]
    public GrpcKeepAliveOptions? KeepAlive { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems) => For("backend").Validate(problems);

    internal OtlpGrpcClientOptions For(string backend) => new()
    {
        Endpoint = BackendAddress.WithPort(backend), Authority = Authority, KeepAlive = KeepAlive,
        Authentication = Authentication, Compression = Compression, Headers = Headers, Tls = Tls,
    };
}
