using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary><c>otelcol.connector.servicegraph</c> counts requests from one service to another.</summary>
[Component("otelcol.connector.servicegraph", Exports = typeof(TelemetryExports))]
public sealed record ServiceGraphOptions : ITraceMetricsOptions<ServiceGraphOptions>
{
    /// <summary>Bucket bounds of the latency histograms.</summary>
    [Argument("latency_histogram_buckets")]
    public IReadOnlyList<TimeSpan> Buckets { get; init; } = ExplicitBucketsOptions.Defaults;

    /// <summary>Above 0, the latency histograms are exponential with at most this many buckets, and
    /// <c>latency_histogram_buckets</c> is ignored.</summary>
    [Argument("exponential_histogram_max_size")]
    [Range(Min = "0")]
    public int ExponentialSizeMax { get; init; }

    /// <summary>Attributes of resources or spans by which requests are counted, as <c>client_…</c> and
    /// <c>server_…</c>.</summary>
    [Argument("dimensions")]
    public IReadOnlyList<string> Dimensions { get; init; } = [];

    /// <summary>Time between two reports. 0 is treated as one second.</summary>
    [Argument("metrics_flush_interval")]
    [Wait]
    [Range(Min = "0s")]
    public TimeSpan FlushInterval { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Attributes that identify a database. The first one on a client span or its resource is used.</summary>
    [Argument("database_name_attributes")]
    public IReadOnlyList<string> DatabaseAttributes { get; init; } = ["db.name"];

    /// <summary>An additional database attribute, which is checked first.</summary>
    [Argument("database_name_attribute")]
    public string DatabaseAttribute { get; init; } = "";

    /// <summary>Attributes of a client span that name a called service which sends no spans. With an empty list, a
    /// request is not counted if its client or server sends no span, except for calls to a database.</summary>
    [Argument("virtual_node_peer_attributes")]
    public IReadOnlyList<string> PeerAttributes { get; init; } = ["peer.service", "db.name", "db.system"];

    /// <summary>Whether an attribute <c>virtual_node</c> says which side sent no span.</summary>
    [Argument("virtual_node_extra_label")]
    public bool NamesVirtualSide { get; init; }

    /// <summary>Has no effect: series without requests for 15 minutes are removed with each report.</summary>
    [Argument("cache_loop")]
    [Range(Min = "1ms")]
    public TimeSpan CacheInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Has no effect: expired spans are removed when new spans arrive, and with each report.</summary>
    [Argument("store_expiration_loop")]
    [Range(Min = "1ms")]
    public TimeSpan StoreInterval { get; init; } = TimeSpan.FromSeconds(2);

    [Block("store")]
    public ServiceGraphStoreOptions Store { get; init; } = new();

    /// <summary>Receivers of the metrics.</summary>
    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    /// <summary>Has no effect.</summary>
    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    public bool CountAs(ServiceGraphOptions others) =>
        OptionEquality.AreEqual(this with { Output = others.Output, FlushInterval = others.FlushInterval }, others);

    public ITraceMetrics Create() => new ServiceGraph(this);
}

/// <summary><c>store</c> limits how many spans wait to be paired, and for how long.</summary>
public sealed record ServiceGraphStoreOptions
{
    /// <summary>Maximum number of unpaired spans. Further spans are dropped and counted.</summary>
    [Argument("max_items")]
    [Range(Min = "1")]
    public int ItemsMax { get; init; } = 1000;

    /// <summary>How long an unpaired span is kept.</summary>
    [Argument("ttl")]
    [Range(Min = "1ms")]
    public TimeSpan Lifetime { get; init; } = TimeSpan.FromSeconds(2);
}
