using Weir.Node.Collect.Sources;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.OpenTelemetry.Receiving;

/// <summary><c>otelcol.receiver.otlp</c> receives OTLP logs, metrics and traces over gRPC and HTTP.</summary>
[Component("otelcol.receiver.otlp")]
public sealed record OtlpReceiverOptions : IValidated
{
    [Block("grpc")]
    public GrpcListenerOptions? Grpc { get; init; }

    [Block("http")]
    public HttpListenerOptions? Http { get; init; }

    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Grpc is null && Http is null)
            problems.AddUnusable("http", "is missing, and so is grpc: nothing is received", "add grpc { } or http { }");
        Check("grpc", Grpc?.Endpoint);
        Check("http", Http?.Endpoint);

        void Check(string block, string? endpoint)
        {
            if (endpoint is not null && !ListenAddress.TryParse(endpoint, out _))
                problems.Add(block, $"\"{endpoint}\" is not an endpoint", "use HOST:PORT, such as 0.0.0.0:4317");
        }
    }
}

/// <summary><c>grpc</c> configures the listener for OTLP over gRPC.</summary>
public sealed record GrpcListenerOptions : IListenerOptions
{
    private const int BytesDefault = 4 * 1024 * 1024;

    /// <summary>Address and port.</summary>
    [Argument("endpoint")]
    public string Endpoint { get; init; } = "0.0.0.0:4317";

    /// <summary>The <c>handler</c> of <c>otelcol.auth.basic</c> or <c>otelcol.auth.bearer</c>.</summary>
    [Argument("auth")]
    public IAuthenticationHandler? Authentication { get; init; }

    /// <summary>Maximum uncompressed request size; 0 means the default.</summary>
    [Argument("max_recv_msg_size")]
    [Range(Min = "0B", Max = "256MiB"), Clamped]
    public ByteSize MessageSizeMax { get; init; } = new(BytesDefault);

    [Block("tls")]
    public ListenerTlsOptions? Tls { get; init; }

    /// <summary>Has no effect: the listener uses TCP, and <c>endpoint</c> determines the IP version.</summary>
    [Argument("transport")]
    public string Transport { get; init; } = "tcp";

    /// <summary>Maximum concurrent requests per connection; 0 means 100.</summary>
    [Argument("max_concurrent_streams")]
    public int StreamsMax { get; init; }

    /// <summary>Has no effect: all connections share a bounded pool of buffers.</summary>
    [Argument("read_buffer_size")]
    public ByteSize ReadBufferSize { get; init; }

    /// <summary>Has no effect: responses are a few bytes.</summary>
    [Argument("write_buffer_size")]
    public ByteSize WriteBufferSize { get; init; }

    /// <summary>
    /// Propagates request headers, for <c>from_context</c> of <c>otelcol.auth.headers</c>. Headers that may contain a
    /// secret are excluded.
    /// </summary>
    [Argument("include_metadata")]
    public bool IncludeMetadata { get; init; }

    [Block("keepalive")]
    public ListenerKeepAliveOptions? KeepAlive { get; init; }

    ListenerArguments IListenerOptions.Listener => new("endpoint");

    internal long BytesMax => MessageSizeMax.Bytes > 0 ? MessageSizeMax.Bytes : BytesDefault;
}

/// <summary><c>keepalive</c> sets how long connections are kept.</summary>
public sealed record ListenerKeepAliveOptions
{
    [Block("server_parameters")]
    public KeepAliveParameterOptions? Parameters { get; init; }

    [Block("enforcement_policy")]
    public KeepAlivePolicyOptions? Policy { get; init; }
}

/// <summary><c>server_parameters</c> closes idle, old and dead connections.</summary>
public sealed record KeepAliveParameterOptions
{
    /// <summary>A connection without a request for this long is closed; 0 means 2 minutes.</summary>
    [Argument("max_connection_idle")]
    [Wait]
    public TimeSpan ConnectionIdleMax { get; init; }

    /// <summary>
    /// Age at which a connection stops accepting requests, so that the client reconnects; 0 for no limit.
    /// </summary>
    [Argument("max_connection_age")]
    [Wait]
    public TimeSpan ConnectionAgeMax { get; init; }

    /// <summary>Time allowed for pending requests after a connection has reached <c>max_connection_age</c>; 0 for no
    /// limit.</summary>
    [Argument("max_connection_age_grace")]
    [Wait]
    public TimeSpan ConnectionAgeGrace { get; init; }

    /// <summary>Idle time after which a client is pinged, at least 1 s; 0 for never.</summary>
    [Argument("time")]
    [Wait]
    public TimeSpan Time { get; init; }

    /// <summary>Ping timeout, after which the connection is closed. At least 1 s; 0 means 20 s.</summary>
    [Argument("timeout")]
    [Wait]
    public TimeSpan Timeout { get; init; }
}

/// <summary>The block has no effect: Weir never disconnects a client for its pings. Setting <c>min_time</c> causes a
/// warning.</summary>
public sealed record KeepAlivePolicyOptions : IValidated
{
    [Argument("min_time")]
    public TimeSpan TimeMin { get; init; }

    [Argument("permit_without_stream")]
    public bool PermitWithoutStream { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (TimeMin > TimeSpan.Zero)
            problems.Warn("min_time", "it has no effect: Weir answers every ping", "remove enforcement_policy");
    }
}

/// <summary><c>http</c> configures the listener for OTLP over HTTP.</summary>
public sealed record HttpListenerOptions : IValidated, IListenerOptions
{
    private const int BytesDefault = 20 * 1024 * 1024;

    /// <summary>Address and port.</summary>
    [Argument("endpoint")]
    public string Endpoint { get; init; } = "0.0.0.0:4318";

    /// <summary>The <c>handler</c> of <c>otelcol.auth.basic</c> or <c>otelcol.auth.bearer</c>.</summary>
    [Argument("auth")]
    public IAuthenticationHandler? Authentication { get; init; }

    /// <summary>URL path for logs.</summary>
    [Argument("logs_url_path")]
    public string LogsPath { get; init; } = "/v1/logs";

    /// <summary>URL path for metrics.</summary>
    [Argument("metrics_url_path")]
    public string MetricsPath { get; init; } = "/v1/metrics";

    /// <summary>URL path for traces.</summary>
    [Argument("traces_url_path")]
    public string TracesPath { get; init; } = "/v1/traces";

    /// <summary>Maximum uncompressed request size; 0 means the default.</summary>
    [Argument("max_request_body_size")]
    [Range(Min = "0B", Max = "256MiB"), Clamped]
    public ByteSize MessageSizeMax { get; init; } = new(BytesDefault);

    /// <summary>Timeout for reading request headers; 0 means 30 s.</summary>
    [Argument("read_header_timeout")]
    [Wait]
    [Range(Min = "0s"), Clamped]
    public TimeSpan HeadTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Timeout for reading a whole request; 0 means 1 minute.</summary>
    [Argument("read_timeout")]
    [Wait]
    [Range(Min = "0s"), Clamped]
    public TimeSpan ReadTimeout { get; init; }

    /// <summary>A connection without a request for this long is closed; 0 means 2 minutes.</summary>
    [Argument("idle_timeout")]
    [Wait]
    [Range(Min = "0s"), Clamped]
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(1);

    [Block("cors")]
    public CorsOptions? Cors { get; init; }

    [Block("tls")]
    public ListenerTlsOptions? Tls { get; init; }

    /// <summary>How long to wait for the spool before telling the sender to retry. At most 8 s; 0 means 8 s.</summary>
    [Argument("write_timeout")]
    public TimeSpan WriteTimeout { get; init; }

    /// <summary>
    /// Propagates request headers, for <c>from_context</c> of <c>otelcol.auth.headers</c>. Headers that may contain a
    /// secret are excluded.
    /// </summary>
    [Argument("include_metadata")]
    public bool IncludeMetadata { get; init; }

    /// <summary>With <c>false</c>, a connection is closed after its request.</summary>
    [Argument("keep_alives_enabled")]
    public bool KeepsAlive { get; init; } = true;

    /// <summary>Accepted encodings; "" means uncompressed. An empty list accepts all supported encodings.</summary>
    [Argument("compression_algorithms")]
    public IReadOnlyList<string> Compressions { get; init; } = [];

    ListenerArguments IListenerOptions.Listener => new("endpoint");

    internal long BytesMax => MessageSizeMax.Bytes > 0 ? MessageSizeMax.Bytes : BytesDefault;

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var (name, path) in ((string, string)[])
            [("logs_url_path", LogsPath), ("metrics_url_path", MetricsPath), ("traces_url_path", TracesPath)])
        {
            if (path.Length == 0 || path.AsSpan().ContainsAny('{', '}', '?')
                || path.Contains("//", StringComparison.Ordinal))
                problems.Add(name, $"\"{path}\" is not a path", "use /v1/logs, for example");
        }
    }

    /// <param name="encoding">The encoding that a request declares, or "" for none.</param>
    internal bool Takes(string encoding) => Compressions.Count == 0
        || Compressions.Any(allowed => BodyEncoding.NameOf(allowed) == BodyEncoding.NameOf(encoding));
}

/// <summary><c>cors</c> configures cross-origin requests from browsers.</summary>
public sealed record CorsOptions
{
    /// <summary>Allowed origins, such as <c>https://app.example</c>; <c>*</c> is a wildcard.</summary>
    [Argument("allowed_origins")]
    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>Allowed headers, in addition to those that browser SDKs send; <c>*</c> allows all.</summary>
    [Argument("allowed_headers")]
    public IReadOnlyList<string> Headers { get; init; } = [];

    /// <summary>Response headers that a web page may read, such as <c>Retry-After</c>.</summary>
    [Argument("exposed_headers")]
    public IReadOnlyList<string> ExposedHeaders { get; init; } = [];

    /// <summary>Seconds that a browser caches a preflight response; 0 uses the browser's default.</summary>
    [Argument("max_age")]
    public int AgeMax { get; init; }
}

/// <summary>Block <c>tls</c> of a listener.</summary>
public sealed record ListenerTlsOptions : IValidated
{
    /// <summary>File with the certificate.</summary>
    [Argument("cert_file")]
    public string CertificateFile { get; init; } = "";

    /// <summary>The certificate in PEM format.</summary>
    [Argument("cert_pem")]
    public string CertificatePem { get; init; } = "";

    /// <summary>File with the key.</summary>
    [Argument("key_file")]
    public string KeyFile { get; init; } = "";

    /// <summary>The key in PEM format.</summary>
    [Argument("key_pem")]
    public Secret KeyPem { get; init; } = new("");

    /// <summary>CA file for mTLS. When set, clients must present a certificate issued by one of these CAs.</summary>
    [Argument("client_ca_file")]
    public string ClientAuthoritiesFile { get; init; } = "";

    /// <summary>Oldest TLS version, <c>1.0</c> to <c>1.3</c>. When it is empty, 1.2.</summary>
    [Argument("min_version")]
    public string VersionMin { get; init; } = "";

    /// <summary>Newest TLS version.</summary>
    [Argument("max_version")]
    public string VersionMax { get; init; } = "";

    /// <summary>Has no effect on a listener, as in Alloy: use <c>client_ca_file</c>.</summary>
    [Argument("ca_file")]
    public string AuthoritiesFile { get; init; } = "";

    /// <summary>Has no effect on a listener, as in Alloy: use <c>client_ca_file</c>.</summary>
    [Argument("ca_pem")]
    public string AuthoritiesPem { get; init; } = "";

    /// <summary>
    /// Has no effect and causes a warning: the system's OpenSSL configuration chooses the cipher suites.
    /// </summary>
    [Argument("cipher_suites")]
    public IReadOnlyList<string> CipherSuites { get; init; } = [];

    /// <summary>Has no effect and causes a warning: the system's OpenSSL configuration chooses the curves.</summary>
    [Argument("curve_preferences")]
    public IReadOnlyList<string> CurvePreferences { get; init; } = [];

    /// <summary>Has no effect: in Alloy, it only allows more names in <c>cipher_suites</c>.</summary>
    [Argument("include_insecure_cipher_suites")]
    public bool IncludesInsecureSuites { get; init; }

    /// <summary>Has no effect: files are read again when they change.</summary>
    [Argument("reload_interval")]
    public TimeSpan ReloadInterval { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        ToOptions().Validate(problems);
        TlsArguments.WarnOfVersions(problems, VersionMin, VersionMax);
        TlsArguments.WarnOfAlgorithms(problems, CipherSuites, CurvePreferences);
        if (ClientAuthoritiesFile.Length == 0 && AuthoritiesFile.Length + AuthoritiesPem.Length > 0)
        {
            problems.Warn(AuthoritiesFile.Length > 0 ? "ca_file" : "ca_pem",
                "it has no effect on a listener: clients are not asked for a certificate", "use client_ca_file");
        }
    }

    internal HttpTlsOptions ToOptions() => new()
    {
        CertFile = CertificateFile,
        CertPem = CertificatePem,
        KeyFile = KeyFile,
        KeyPem = KeyPem,
        ClientCaFile = ClientAuthoritiesFile,
        ClientAuthType = ClientAuthoritiesFile.Length > 0 ? HttpTlsOptions.VerifiedClients : "NoClientCert",
        MinVersion = NameOf(TlsArguments.ParseVersions(VersionMin, VersionMax).Min),
        MaxVersion = NameOf(TlsArguments.ParseVersions(VersionMin, VersionMax).Max),
    };

    private static string NameOf(TlsVersion version) =>
        version == TlsVersion.Default ? "" : version.ToString().ToUpperInvariant();
}
