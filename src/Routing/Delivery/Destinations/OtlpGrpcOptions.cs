using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Delivery.Destinations;

/// <summary><c>otelcol.exporter.otlp</c> sends logs, metrics and traces by OTLP over gRPC.</summary>
[Component("otelcol.exporter.otlp", Exports = typeof(TelemetryExports))]
public sealed record OtlpGrpcOptions : IOtlpExporterOptions
{
    /// <summary>The server to send to. In a fleet, set it on the writers and omit it on the hosts.</summary>
    [Block("client")]
    public OtlpGrpcClientOptions? Client { get; init; }

    /// <summary>Request timeout. 0: no timeout.</summary>
    [Argument("timeout")]
    [Wait]
    [Range(Min = "0s")]
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    [Block("retry_on_failure")]
    public OtlpRetryOptions Retry { get; init; } = new();

    [Block("sending_queue")]
    public SendingQueueOptions? Queue { get; init; }

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    OtlpClientOptions? IOtlpExporterOptions.ClientOptions => Client;

    /// <inheritdoc/>
    public OtlpEndpointOptions? EndpointOf(OtlpSignal signal) => Client is null ? null : new OtlpEndpointOptions
    {
        Url = Client.Url,
        Signal = signal,
        IsGrpc = true,
        Compression = Client.Compression,
        Timeout = Timeout > TimeSpan.Zero ? Timeout : System.Threading.Timeout.InfiniteTimeSpan,
        Headers = Client.ToHeaders(),
        Http = Client.ToHttp(),
        Client = Client,
        Retry = Retry,
    };
}

/// <summary>Block <c>client</c> of <c>otelcol.exporter.otlp</c>.</summary>
public sealed record OtlpGrpcClientOptions : OtlpClientOptions, IValidated
{
    private const string DnsScheme = "dns:///";

    /// <summary>The server's address, as <c>host:port</c>.</summary>
    [Argument("endpoint", Required = true)]
    public string Endpoint { get; init; } = "";

    /// <summary>Sent as <c>:authority</c>, and the name that the certificate must have. Defaults to the
    /// endpoint.</summary>
    [Argument("authority")]
    public string Authority { get; init; } = "";

    /// <summary>Has no effect: a lane has one connection, and resolves its address every 15 minutes.</summary>
    [Argument("balancer_name")]
    public string BalancerName { get; init; } = "round_robin";

    /// <summary>Has no effect: requests wait in the spool until the endpoint is ready.</summary>
    [Argument("wait_for_ready")]
    public bool WaitForReady { get; init; }

    [Block("keepalive")]
    public GrpcKeepAliveOptions? KeepAlive { get; init; }

    /// <summary>The endpoint as a URL. If it has no scheme, <c>https</c> is added, or <c>http</c> if TLS is turned
    /// off.</summary>
    internal string Url
    {
        get
        {
            var endpoint = Endpoint.StartsWith(DnsScheme, StringComparison.Ordinal)
                ? Endpoint[DnsScheme.Length..] : Endpoint;
            if (endpoint.Contains("://", StringComparison.Ordinal)) return endpoint.TrimEnd('/');
            return (Tls?.IsInsecure == true ? "http://" : "https://") + endpoint;
        }
    }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Endpoint.Length == 0)
        {
            problems.Add("endpoint", "must not be empty",
                "use HOST:4317; if it comes from an environment variable, check that it is set");
        }
        else if (!HttpAddress.TryParse(Url, out _, out var problem))
            problems.Add("endpoint", $"\"{new DisplayUrl(Endpoint)}\" is not an endpoint: {problem}", "use HOST:4317");
        if (Authority.Length > 0 && !Uri.TryCreate($"http://{Authority}", UriKind.Absolute, out _))
            problems.Add("authority", $"\"{Authority}\" is not a host", "use HOST or HOST:PORT");
        if (Tls is { IsInsecure: true } && Tls.CaFile.Length + Tls.CaPem.Length > 0
            && Url.StartsWith("http://", StringComparison.Ordinal))
        {
            problems.Warn("tls", "insecure = true disables encryption even though a CA is set; Alloy uses TLS in this "
                + "case", "remove either insecure or the CA");
        }
    }

    internal IReadOnlyDictionary<string, string> ToHeaders()
    {
        var headers = Authentication?.Client?.LeftOf(Headers) ?? Headers;
        if (Authority.Length == 0) return headers;
        // HTTP/2 sends the Host header as :authority, and TLS uses it as the server name.
        return new Dictionary<string, string>(headers) { ["Host"] = Authority };
    }

    internal HttpClientOptions ToHttp()
    {
        var http = new HttpClientOptions
        {
            Tls = Tls?.ToOptions(),
            FollowRedirects = false,
            Proxy = new ProxyOptions { FromEnvironment = true, IsForGrpc = true },
            Connections = KeepAlive is null ? null : new ConnectionOptions
            {
                PingDelay = KeepAlive.PingWait,
                PingTimeout = KeepAlive.PingResponseTimeout,
                PingsIdle = KeepAlive.PingWithoutStream,
            },
        };
        return Authentication?.Client?.AddTo(http, Headers) ?? http;
    }
}

/// <summary><c>keepalive</c> detects dead connections with pings. Many servers disconnect clients that ping more often
/// than every five minutes.</summary>
public sealed record GrpcKeepAliveOptions
{
    /// <summary>Idle time before the server is pinged, at least 1 s. 0: never.</summary>
    [Argument("ping_wait")]
    [Wait]
    public TimeSpan PingWait { get; init; }

    /// <summary>Ping timeout, after which the connection is closed. At least 1 s; 0 means 15 s.</summary>
    [Argument("ping_response_timeout")]
    [Wait]
    public TimeSpan PingResponseTimeout { get; init; }

    /// <summary>Whether a connection without a request is pinged too.</summary>
    [Argument("ping_without_stream")]
    public bool PingWithoutStream { get; init; }
}
