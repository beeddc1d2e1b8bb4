using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary><c>otelcol.connector.servicegraph</c> counts requests from one service to another.</summary>
[Component("otelcol.connector.servicegraph", Exports = typeof(TelemetryExports))]
public sealed record ServiceGraphOptions : ITraceMetricsOptions<ServiceGraphOptions>
{
    /// <summary>Bounds of the buckets of durations.</summary>
    [Argument("latency_histogram_buckets")]
    public IReadOnlyList<TimeSpan> Buckets { get; init; } = ExplicitBucketsOptions.Defaults;

    /// <summary>Attributes of resources or spans by which requests are counted, as <c>client_…</c> and
    /// <c>server_…</c>.</summary>
    [Argument("dimensions")]
    public IReadOnlyList<string> Dimensions { get; init; } = [];

    /// <summary>Time between two reports; 0 for one after each request with traces, at most one a second.</summary>
    [Argument("metrics_flush_interval")]
    [Wait]
    [Range(Min = "0s")]
    public TimeSpan FlushInterval { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Attributes that name a database. The first that a client's span or its resource has counts.</summary>
    [Argument("database_name_attributes")]
    public IReadOnlyList<string> DatabaseAttributes { get; init; } = ["db.name"];

    /// <summary>One more of them, before the others.</summary>
    [Argument("database_name_attribute")]
    public string DatabaseAttribute { get; init; } = "";

    /// <summary>Attributes of a client's span that name a service which sends no spans. With an empty list, such
    /// requests are not counted.</summary>
    [Argument("virtual_node_peer_attributes")]
    public IReadOnlyList<string> PeerAttributes { get; init; } = ["peer.service", "db.name", "db.system"];

    /// <summary>Whether an attribute <c>virtual_node</c> says which side sent no span.</summary>
    [Argument("virtual_node_extra_label")]
    public bool NamesVirtualSide { get; init; }

    /// <summary>Has no effect: series without requests for 15 minutes are forgotten with each report.</summary>
    [Argument("cache_loop")]
    [Range(Min = "1ms")]
    public TimeSpan CacheInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Has no effect: spans that wait too long are removed when others come, and with each report.</summary>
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

/// <summary><c>store</c> bounds how many spans wait for their other side, and how long.</summary>
public sealed record ServiceGraphStoreOptions
{
    /// <summary>Spans that wait. What comes when there are as many is dropped and counted.</summary>
    [Argument("max_items")]
    [Range(Min = "1")]
    public int ItemsMax { get; init; } = 1000;

    /// <summary>How long one waits.</summary>
    [Argument("ttl")]
    [Range(Min = "1ms")]
    public TimeSpan Lifetime { get; init; } = TimeSpan.FromSeconds(2);
}
