using Weir.Node.Platform.Http.Server;
using Weir.Node.Sources;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.OpenTelemetry.Receiving;

/// <summary><c>otelcol.receiver.otlp</c> takes logs, metrics and traces by OTLP, over gRPC and HTTP.</summary>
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
            problems.AddToBlock("must specify at least one protocol", "add a block grpc { } or http { }, or both");
        Check("grpc", Grpc?.Endpoint);
        Check("http", Http?.Endpoint);

        void Check(string block, string? endpoint)
        {
            if (endpoint is not null && !ListenAddress.TryParse(endpoint, out _))
                problems.Add(block, $"\"{endpoint}\" is no endpoint", "write HOST:PORT, such as 0.0.0.0:4317");
        }
    }
}

/// <summary>Block <c>grpc</c>.</summary>
public sealed record GrpcListenerOptions
{
    [Argument("endpoint")]
    public string Endpoint { get; init; } = "0.0.0.0:4317";

    [Argument("auth")]
    public IAuthenticationHandler? Authentication { get; init; }

    /// <summary>Largest request, unpacked.</summary>
    [Argument("max_recv_msg_size")]
    [Range(Min = "1KiB", Max = "256MiB")]
    public ByteSize MessageSizeMax { get; init; } = new(4 * 1024 * 1024);

    [Block("tls")]
    public ListenerTlsOptions? Tls { get; init; }

    /// <summary>Accepted for compatibility, as all that follow.</summary>
    [Argument("transport")]
    public string Transport { get; init; } = "tcp";

    [Argument("max_concurrent_streams")]
    public int StreamsMax { get; init; }

    [Argument("read_buffer_size")]
    public ByteSize ReadBufferSize { get; init; }

    [Argument("write_buffer_size")]
    public ByteSize WriteBufferSize { get; init; }

    [Argument("include_metadata")]
    public bool IncludeMetadata { get; init; }

    [Block("keepalive")]
    public ListenerKeepAliveOptions? KeepAlive { get; init; }
}

/// <summary>Block <c>keepalive</c>: taken as Alloy has it, without effect.</summary>
public sealed record ListenerKeepAliveOptions
{
    [Block("server_parameters")]
    public KeepAliveParameterOptions? Parameters { get; init; }

    [Block("enforcement_policy")]
    public KeepAlivePolicyOptions? Policy { get; init; }
}

/// <summary>Block <c>server_parameters</c>, likewise.</summary>
public sealed record KeepAliveParameterOptions
{
    [Argument("max_connection_idle")]
    public TimeSpan ConnectionIdleMax { get; init; }

    [Argument("max_connection_age")]
    public TimeSpan ConnectionAgeMax { get; init; }

    [Argument("max_connection_age_grace")]
    public TimeSpan ConnectionAgeGrace { get; init; }

    [Argument("time")]
    public TimeSpan Time { get; init; }

    [Argument("timeout")]
    public TimeSpan Timeout { get; init; }
}

/// <summary>Block <c>enforcement_policy</c>, likewise.</summary>
public sealed record KeepAlivePolicyOptions
{
    [Argument("min_time")]
    public TimeSpan TimeMin { get; init; }

    [Argument("permit_without_stream")]
    public bool PermitWithoutStream { get; init; }
}

/// <summary>Block <c>http</c>.</summary>
public sealed record HttpListenerOptions : IValidated
{
    [Argument("endpoint")]
    public string Endpoint { get; init; } = "0.0.0.0:4318";

    [Argument("auth")]
    public IAuthenticationHandler? Authentication { get; init; }

    [Argument("logs_url_path")]
    public string LogsPath { get; init; } = "/v1/logs";

    [Argument("metrics_url_path")]
    public string MetricsPath { get; init; } = "/v1/metrics";

    [Argument("traces_url_path")]
    public string TracesPath { get; init; } = "/v1/traces";

    /// <summary>Largest request, unpacked.</summary>
    [Argument("max_request_body_size")]
    [Range(Min = "1KiB", Max = "256MiB")]
    public ByteSize MessageSizeMax { get; init; } = new(20 * 1024 * 1024);

    /// <summary>Longest time for the head of a request.</summary>
    [Argument("read_header_timeout")]
    [Range(Min = "0s")]
    public TimeSpan HeadTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Longest time for a whole request; 0 stands for a minute.</summary>
    [Argument("read_timeout")]
    [Range(Min = "0s")]
    public TimeSpan ReadTimeout { get; init; }

    /// <summary>A connection without a request for this long is closed; 0 stands for a minute.</summary>
    [Argument("idle_timeout")]
    [Range(Min = "0s")]
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(1);

    [Block("cors")]
    public CorsOptions? Cors { get; init; }

    [Block("tls")]
    public ListenerTlsOptions? Tls { get; init; }

    /// <summary>Accepted for compatibility, as all that follow.</summary>
    [Argument("write_timeout")]
    public TimeSpan WriteTimeout { get; init; }

    [Argument("include_metadata")]
    public bool IncludeMetadata { get; init; }

    [Argument("keep_alives_enabled")]
    public bool KeepsAlive { get; init; } = true;

    [Argument("compression_algorithms")]
    public IReadOnlyList<string> Compressions { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var (name, path) in ((string, string)[])
            [("logs_url_path", LogsPath), ("metrics_url_path", MetricsPath), ("traces_url_path", TracesPath)])
        {
            if (path.Length == 0 || path.AsSpan().ContainsAny('{', '}', '?'))
                problems.Add(name, $"\"{path}\" is no path", "write /v1/logs, for example");
        }
    }
}

/// <summary>Block <c>cors</c>: which pages of browsers may send.</summary>
public sealed record CorsOptions
{
    /// <summary>As <c>https://app.example</c>; <c>*</c> stands for any characters.</summary>
    [Argument("allowed_origins")]
    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>Beside those that every page may send.</summary>
    [Argument("allowed_headers")]
    public IReadOnlyList<string> Headers { get; init; } = [];

    /// <summary>Seconds that a browser remembers the answer.</summary>
    [Argument("max_age")]
    public int AgeMax { get; init; }
}

/// <summary>Block <c>tls</c> of a listener.</summary>
public sealed record ListenerTlsOptions : IValidated
{
    [Argument("cert_file")]
    public string CertificateFile { get; init; } = "";

    [Argument("cert_pem")]
    public string CertificatePem { get; init; } = "";

    [Argument("key_file")]
    public string KeyFile { get; init; } = "";

    [Argument("key_pem")]
    public Secret KeyPem { get; init; } = new("");

    /// <summary>With it clients must show a certificate of these authorities.</summary>
    [Argument("client_ca_file")]
    public string ClientAuthoritiesFile { get; init; } = "";

    /// <summary>Accepted for compatibility, as all that follow: TLS 1.2 and 1.3 are spoken.</summary>
    [Argument("min_version")]
    public string VersionMin { get; init; } = "";

    [Argument("max_version")]
    public string VersionMax { get; init; } = "";

    [Argument("ca_file")]
    public string AuthoritiesFile { get; init; } = "";

    [Argument("ca_pem")]
    public string AuthoritiesPem { get; init; } = "";

    [Argument("cipher_suites")]
    public IReadOnlyList<string> CipherSuites { get; init; } = [];

    [Argument("curve_preferences")]
    public IReadOnlyList<string> CurvePreferences { get; init; } = [];

    [Argument("reload_interval")]
    public TimeSpan ReloadInterval { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems) => ToOptions().Validate(problems);

    internal HttpTlsOptions ToOptions() => new()
    {
        CertFile = CertificateFile,
        CertPem = CertificatePem,
        KeyFile = KeyFile,
        KeyPem = KeyPem,
        ClientCaFile = ClientAuthoritiesFile,
        ClientAuthType = ClientAuthoritiesFile.Length > 0 ? HttpTlsOptions.VerifiedClients : "NoClientCert",
    };
}
