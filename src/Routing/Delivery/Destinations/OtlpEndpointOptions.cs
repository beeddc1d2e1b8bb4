using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>The compression of OTLP requests.</summary>
public enum OtlpCompression
{
    Gzip,

    /// <summary>The zlib format, which HTTP calls deflate.</summary>
    Zlib,
    Deflate,
    None,

    /// <summary>The empty string, which also means no compression.</summary>
    [Spelling("")]
    Empty,

    /// <summary>Snappy, Zstd and Lz4 are sent as gzip, which every receiver accepts.</summary>
    Snappy,
    Zstd,
    Lz4,
}

/// <summary>The endpoint to which an OpenTelemetry exporter sends one signal. The attributes on its properties let a
/// reload compare two instances.</summary>
public sealed record OtlpEndpointOptions : IEndpointOptions
{
    /// <summary>The full URL for HTTP, or the URL without a path for gRPC.</summary>
    [Argument("url")]
    public required string Url { get; init; }

    /// <inheritdoc/>
    public string Name => "";

    /// <inheritdoc/>
    public string TenantId => "";

    /// <summary>False for gRPC, where the status of a response already shows that a real receiver has
    /// answered.</summary>
    bool IEndpointOptions.VerifyReceiver => !IsGrpc && Client is not OtlpHttpClientOptions { VerifyReceiver: false };

    [Argument("signal")]
    public required OtlpSignal Signal { get; init; }

    /// <summary>True for gRPC, false for HTTP.</summary>
    [Argument("is_grpc")]
    public bool IsGrpc { get; init; }

    [Argument("compression")]
    public OtlpCompression Compression { get; init; }

    /// <summary>Request timeout.</summary>
    [Argument("timeout")]
    public TimeSpan Timeout { get; init; }

    /// <summary>Headers that are sent with each request.</summary>
    [Argument("headers")]
    public IReadOnlyDictionary<string, string> Headers { get; init; } = new Dictionary<string, string>();

    [Block("http")]
    public HttpClientOptions Http { get; init; } = new();

    /// <summary>The <c>client</c> block that these options were created from. A reload has to compare it, because the
    /// block sets more than the arguments of <see cref="Http"/>.</summary>
    [Argument("client")]
    public object? Client { get; init; }

    [Block("retry_on_failure")]
    public OtlpRetryOptions Retry { get; init; } = new();
}

/// <summary><c>retry_on_failure</c> sets the backoff between retries, and how fast a backlog of traces is sent after an
/// outage. Accepted data is always kept until it is delivered, so the other arguments have no effect.</summary>
public sealed record OtlpRetryOptions : IValidated
{
    /// <summary>Accepted for compatibility: failed requests are always retried.</summary>
    [Argument("enabled")]
    public bool IsEnabled { get; init; } = true;

    /// <summary>Backoff after the first failure. Default 500 ms. Data stays in the spool meanwhile.</summary>
    [Argument("initial_interval")]
    [Wait]
    [Range(Min = "1ms"), Clamped]
    public TimeSpan InitialInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Accepted for compatibility: the backoff always has jitter.</summary>
    [Argument("randomization_factor")]
    public double RandomizationFactor { get; init; } = 0.5;

    /// <summary>Accepted for compatibility: the backoff always doubles.</summary>
    [Argument("multiplier")]
    public double Multiplier { get; init; } = 1.5;

    /// <summary>Maximum backoff.</summary>
    [Argument("max_interval")]
    [Wait]
    [Range(Min = "1ms"), Clamped]
    public TimeSpan MaxInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Traces per second at which all writers together send the backlog of an outage, because Tempo silently
    /// discards traces that arrive much faster. The rate is never below twice the rate of new traces. 0: no limit. If
    /// it is not set, a standalone node also sends a backlog at most 20 times as fast as the backlog
    /// accumulated.</summary>
    [Argument("backlog_traces_per_second")]
    [Range(Min = "0")]
    public int BacklogTracesPerSecond
    {
        get => ConfiguredPace ?? 500;
        init => ConfiguredPace = value;
    }

    internal int? ConfiguredPace { get; private init; }

    /// <summary>Accepted for compatibility: retries have no time limit.</summary>
    [Argument("max_elapsed_time")]
    public TimeSpan MaxElapsedTime { get; init; } = TimeSpan.FromMinutes(5);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (MaxInterval < InitialInterval)
            problems.Warn("max_interval", "is shorter than initial_interval, and limits every wait");
    }
}

/// <summary>The block has no effect: the spool is the queue. It is on disk, has a limit in bytes, and merges
/// requests.</summary>
public sealed record SendingQueueOptions
{
    [Argument("enabled")]
    public bool IsEnabled { get; init; } = true;

    [Argument("num_consumers")]
    public int Consumers { get; init; } = 10;

    [Argument("queue_size")]
    public long QueueSize { get; init; } = 1000;

    [Argument("sizer")]
    public string Sizer { get; init; } = "requests";

    [Argument("block_on_overflow")]
    public bool BlockOnOverflow { get; init; }

    [Argument("blocking")]
    public bool Blocking { get; init; }

    [Argument("wait_for_result")]
    public bool WaitForResult { get; init; }

    [Argument("storage")]
    public IStorageHandler? Storage { get; init; }

    [Block("batch")]
    public SendingBatchOptions? Batch { get; init; }
}

/// <summary>The block has no effect: requests are merged up to 1 MiB, and split when an endpoint rejects them as too
/// large.</summary>
public sealed record SendingBatchOptions
{
    [Argument("flush_timeout")]
    public TimeSpan FlushTimeout { get; init; }

    [Argument("min_size")]
    public long MinSize { get; init; }

    [Argument("max_size")]
    public long MaxSize { get; init; }

    [Argument("sizer")]
    public string Sizer { get; init; } = "items";
}
