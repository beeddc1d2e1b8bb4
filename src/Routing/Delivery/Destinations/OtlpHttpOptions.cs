using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>The arguments that all OpenTelemetry exporters have.</summary>
public interface IOtlpExporterOptions
{
    /// <returns>Null if the signal has no endpoint.</returns>
    OtlpEndpointOptions? EndpointOf(OtlpSignal signal);

    /// <summary>The exporter's <c>client</c> block; null if it has none.</summary>
    OtlpClientOptions? ClientOptions => null;
}

/// <summary><c>otelcol.exporter.otlphttp</c> sends logs, metrics and traces by OTLP over HTTP.</summary>
[Component("otelcol.exporter.otlphttp", Exports = typeof(TelemetryExports))]
public sealed record OtlpHttpOptions : IOtlpExporterOptions, IValidated
{
    /// <summary>The server to send to. In a fleet, set it on the writers and omit it on the hosts.</summary>
    [Block("client")]
    public OtlpHttpClientOptions? Client { get; init; }

    /// <summary>Full URL for logs. Defaults to the client's endpoint plus <c>/v1/logs</c>.</summary>
    [Argument("logs_endpoint")]
    public string LogsEndpoint { get; init; } = "";

    /// <summary>Full URL for metrics. Defaults to the client's endpoint plus <c>/v1/metrics</c>.</summary>
    [Argument("metrics_endpoint")]
    public string MetricsEndpoint { get; init; } = "";

    /// <summary>Full URL for traces. Defaults to the client's endpoint plus <c>/v1/traces</c>.</summary>
    [Argument("traces_endpoint")]
    public string TracesEndpoint { get; init; } = "";

    /// <summary>Accepted for compatibility: every receiver accepts protobuf.</summary>
    [Argument("encoding")]
    public string Encoding { get; init; } = "proto";

    [Block("retry_on_failure")]
    public OtlpRetryOptions Retry { get; init; } = new();

    [Block("sending_queue")]
    public SendingQueueOptions? Queue { get; init; }

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    OtlpClientOptions? IOtlpExporterOptions.ClientOptions => Client;

    /// <inheritdoc/>
    public OtlpEndpointOptions? EndpointOf(OtlpSignal signal)
    {
        var (own, path) = signal switch
        {
            OtlpSignal.Logs => (LogsEndpoint, "/v1/logs"),
            OtlpSignal.Metrics => (MetricsEndpoint, "/v1/metrics"),
            _ => (TracesEndpoint, "/v1/traces"),
        };
        if (Client is null || (own.Length == 0 && !Client.HasAddress)) return null;
        return new OtlpEndpointOptions
        {
            Url = own.Length > 0 ? own : Client.Endpoint!.TrimEnd('/') + path,
            Signal = signal,
            Compression = Client.Compression,
            Timeout = Client.Timeout > TimeSpan.Zero ? Client.Timeout : System.Threading.Timeout.InfiniteTimeSpan,
            Headers = Client.Authentication?.Client?.LeftOf(Client.Headers) ?? Client.Headers,
            Http = Client.ToHttp(),
            Client = Client,
            Retry = Retry,
        };
    }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        Check("logs_endpoint", LogsEndpoint);
        Check("metrics_endpoint", MetricsEndpoint);
        Check("traces_endpoint", TracesEndpoint);
        if (Client is { Endpoint: { } endpoint, HasAddress: false }) CheckUnusable(endpoint, problems);

        void Check(string name, string url)
        {
            if (url.Length > 0 && !HttpAddress.TryParse(url, out _, out var problem))
                problems.Add(name, problem, "use a full URL, such as http://HOST:4318/v1/traces");
        }
    }

    /// <summary>Checks a client endpoint that is not a URL. Alloy requires the argument, so files often have a
    /// placeholder there when every signal has its own endpoint.</summary>
    private void CheckUnusable(string endpoint, OptionProblems problems)
    {
        string[] own = [LogsEndpoint, MetricsEndpoint, TracesEndpoint];
        if (Array.TrueForAll(own, url => url.Length > 0)) return;

        _ = HttpAddress.TryParse(endpoint, out _, out var problem);
        var (message, hint) = endpoint.Length == 0
            ? ("endpoint: must not be empty",
                "use http://HOST:4318; if it comes from an environment variable, check that it is set")
            : ($"endpoint: {problem}", "use http://HOST:4318");
        if (Array.TrueForAll(own, url => url.Length == 0)) problems.Add("client", message, hint);
        else problems.Warn("client", $"{message}; only signals with an endpoint of their own are sent", hint);
    }
}

/// <summary>Block <c>client</c> of <c>otelcol.exporter.otlphttp</c>.</summary>
public sealed record OtlpHttpClientOptions : OtlpClientOptions, IValidated
{
    /// <summary>Base URL, without the signal's path. If the signals have their own endpoints, it can be omitted or have
    /// any value.</summary>
    [Argument("endpoint")]
    public string? Endpoint { get; init; }

    /// <summary>Request timeout. 0: no timeout.</summary>
    [Argument("timeout")]
    [Wait]
    [Range(Min = "0s")]
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether Weir checks that a real receiver is behind a 2xx response, by sending an invalid request that a
    /// receiver must reject. It does so if the first 2xx looks like that of another site, or a later 2xx differs from
    /// the earlier ones. If the check is off, another site that answers in place of the receiver goes
    /// unnoticed.</summary>
    [Argument("verify_receiver")]
    public bool VerifyReceiver { get; init; } = true;

    /// <summary>Proxy URL. Defaults to the proxy set in the environment.</summary>
    [Argument("proxy_url")]
    public string ProxyUrl { get; init; } = "";

    /// <summary>Has no effect: a lane has one request in flight, so few connections are idle.</summary>
    [Argument("max_idle_conns")]
    public int IdleConnectionsMax { get; init; }

    /// <summary>Has no effect: a lane has one request in flight, so few connections are idle.</summary>
    [Argument("max_idle_conns_per_host")]
    public int IdleConnectionsPerHostMax { get; init; }

    /// <summary>Maximum HTTP/1.1 connections per signal. 0: no limit.</summary>
    [Argument("max_conns_per_host")]
    public int ConnectionsPerHostMax { get; init; }

    /// <summary>Idle time before a connection is closed. 0 means 5 minutes.</summary>
    [Argument("idle_conn_timeout")]
    [Wait]
    public TimeSpan IdleConnectionTimeout { get; init; }

    /// <summary>Whether each request gets a new connection.</summary>
    [Argument("disable_keep_alives")]
    public bool DisableKeepAlives { get; init; }

    /// <summary>Idle time before an HTTP/2 connection is pinged, at least 1 s. 0: never.</summary>
    [Argument("http2_read_idle_timeout")]
    [Wait]
    public TimeSpan Http2ReadIdleTimeout { get; init; }

    /// <summary>Ping timeout, after which the connection is closed. At least 1 s; 0 means 15 s.</summary>
    [Argument("http2_ping_timeout")]
    [Wait]
    public TimeSpan Http2PingTimeout { get; init; }

    /// <summary>Whether HTTP/2 is offered over TLS.</summary>
    [Argument("force_attempt_http2")]
    public bool ForceAttemptHttp2 { get; init; } = true;

    [Block("cookies")]
    public CookieOptions? Cookies { get; init; }

    [Block("compression_params")]
    public CompressionLevelOptions? CompressionLevel { get; init; }

    internal bool HasAddress => Endpoint is { Length: > 0 } && HttpAddress.TryParse(Endpoint, out _, out _);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems) => new ProxyOptions { Url = ProxyUrl }.Validate(problems);

    internal HttpClientOptions ToHttp()
    {
        var http = new HttpClientOptions
        {
            Tls = Tls?.ToOptions(),
            EnableHttp2 = ForceAttemptHttp2,
            Proxy = new ProxyOptions { Url = ProxyUrl, FromEnvironment = ProxyUrl.Length == 0 },
            AlwaysSendsHost = true,
            Connections = new ConnectionOptions
            {
                CountMax = ConnectionsPerHostMax,
                IdleMax = IdleConnectionTimeout,
                AreUsedOnce = DisableKeepAlives,
                PingDelay = Http2ReadIdleTimeout,
                PingTimeout = Http2PingTimeout,
                PingsIdle = true,
                KeepsCookies = Cookies?.IsEnabled == true,
            },
        };
        return Authentication?.Client?.AddTo(http, Headers) ?? http;
    }
}

/// <summary><c>cookies</c> enables sticky sessions behind a load balancer.</summary>
public sealed record CookieOptions
{
    /// <summary>Whether cookies from responses are sent back.</summary>
    [Argument("enabled")]
    public bool IsEnabled { get; init; }
}

/// <summary>The block has no effect: Weir uses the fastest compression level. The next level takes twice as long, and
/// saves a tenth of the bytes.</summary>
public sealed record CompressionLevelOptions
{
    [Argument("level")]
    public int Level { get; init; }
}
