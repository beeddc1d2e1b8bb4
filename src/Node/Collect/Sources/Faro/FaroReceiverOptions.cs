using Weir.Node.Collect.Sources.Faro.SourceMaps;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Faro;

/// <summary>How the fields of an item become a line.</summary>
public enum FaroLineFormat : byte
{
    Logfmt,
    Json,
}

/// <summary>Whether all requests share one rate limit, or each application has its own.</summary>
public enum FaroRateStrategy : byte
{
    Global,
    PerApp,
}

/// <summary><c>faro.receiver</c> receives logs, exceptions, events, measurements and traces from Grafana Faro in
/// browsers.</summary>
[Component("faro.receiver")]
public sealed record FaroReceiverOptions
{
    /// <summary>Labels for every line. A label with an empty value is set from the line's field of the same
    /// name.</summary>
    [Argument("extra_log_labels")]
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Format of the lines.</summary>
    [EmptyIsDefault]
    [Argument("log_format")]
    public FaroLineFormat Format { get; init; }

    /// <summary>Address and limits of the listener.</summary>
    [Block("server")]
    public FaroServerOptions Server { get; init; } = new();

    /// <summary>Where the source maps are.</summary>
    [Block("sourcemaps")]
    public SourceMapOptions SourceMaps { get; init; } = new();

    /// <summary>Receivers of lines and traces.</summary>
    [Block("output", Required = true)]
    public FaroOutputOptions Output { get; init; } = new();
}

/// <summary><c>server</c> sets up the listener.</summary>
public sealed record FaroServerOptions : IListenerOptions
{
    private const long PayloadBytesCeiling = 64 * 1024 * 1024;

    /// <summary>Address to listen on. An empty string means all addresses of the host.</summary>
    [Argument("listen_address")]
    public string Address { get; init; } = "127.0.0.1";

    /// <summary>Port to listen on. 0 means any free port.</summary>
    [Range(Min = "0", Max = "65535")]
    [Argument("listen_port")]
    public int Port { get; init; } = 12347;

    /// <summary>Origins allowed to send cross-origin (CORS) requests. <c>*</c> matches any characters.</summary>
    [Argument("cors_allowed_origins")]
    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>Key that requests must send in the <c>X-API-Key</c> header. If empty, no key is required.</summary>
    [Argument("api_key")]
    public Secret ApiKey { get; init; } = new("");

    /// <summary>Maximum request size, compressed or uncompressed, capped at 64 MiB. 0 means 64 MiB.</summary>
    [Argument("max_allowed_payload_size")]
    public ByteSize PayloadSizeMax { get; init; } = new(5 * 1024 * 1024);

    /// <summary>Whether request headers are propagated with traces, for <c>from_context</c> in
    /// <c>otelcol.auth.headers</c>. Headers that may contain secrets are excluded.</summary>
    [Argument("include_metadata")]
    public bool IncludeMetadata { get; init; }

    /// <summary>Limit of the request rate.</summary>
    [Block("rate_limiting")]
    public FaroRateOptions Rate { get; init; } = new();

    ListenerArguments IListenerOptions.Listener => new("listen_address", "listen_port");

    internal long PayloadBytesMax =>
        PayloadSizeMax.Bytes is > 0 and < PayloadBytesCeiling ? PayloadSizeMax.Bytes : PayloadBytesCeiling;
}

/// <summary><c>rate_limiting</c> rejects requests above a rate with status 429.</summary>
public sealed record FaroRateOptions
{
    /// <summary>Whether the rate is limited.</summary>
    [Argument("enabled")]
    public bool IsEnabled { get; init; } = true;

    /// <summary>One limit for all requests, or one for each name and environment of an application.</summary>
    [EmptyIsDefault]
    [Argument("strategy")]
    public FaroRateStrategy Strategy { get; init; }

    /// <summary>Allowed requests per second.</summary>
    [Range(Min = "0")]
    [Argument("rate")]
    public double PerSecond { get; init; } = 50;

    /// <summary>Maximum number of requests in a burst.</summary>
    [Range(Min = "0")]
    [Argument("burst_size")]
    public double Burst { get; init; } = 100;
}

/// <summary><c>output</c> sets the receivers of lines and traces. Data without a receiver is dropped.</summary>
public sealed record FaroOutputOptions
{
    /// <summary>Receivers of logs, exceptions, measurements and events. Each item becomes one line.</summary>
    [Argument("logs")]
    public IReadOnlyList<ILogsReceiver> Logs { get; init; } = [];

    /// <summary>Receivers of the traces.</summary>
    [Argument("traces")]
    public IReadOnlyList<ITelemetryReceiver> Traces { get; init; } = [];
}
