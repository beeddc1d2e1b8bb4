using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Destinations;

/// <summary><c>loki.write</c> sends lines to Loki and to other servers that accept Loki's pushes.</summary>
[Component("loki.write", Exports = typeof(WriteExports))]
public sealed record WriteOptions : IValidated
{
    /// <summary>Labels for every entry that does not have them.</summary>
    [Argument("external_labels")]
    public IReadOnlyDictionary<string, string> ExternalLabels { get; init; } = new Dictionary<string, string>();

    /// <summary>Label whose value is the tenant of entries that have none. The label is kept. In a fleet, set it on the
    /// hosts.</summary>
    [Argument("tenant_label")]
    public string TenantLabel { get; init; } = "";

    /// <summary>Tenant of entries that have none and lack <c>tenant_label</c>. It overrides the endpoint's tenant. In a
    /// fleet, set it on the hosts.</summary>
    [Argument("tenant_id")]
    public string TenantId { get; init; } = "";

    /// <summary>Maximum streams per fragment. Entries of additional streams are dropped and counted. 0: no
    /// limit.</summary>
    [Argument("max_streams")]
    [Range(Min = "0"), Clamped]
    public int MaxStreams { get; init; }

    /// <summary>Maximum number of active tenants, which limits their memory use. Lines of additional tenants become
    /// dead letters of their own tenant.</summary>
    [Argument("max_tenants")]
    [Range(Min = "1", Max = "100000")]
    public int MaxTenants { get; init; } = new DestinationSettings().TenantsMax;

    /// <summary>A server that gets the lines.</summary>
    [Block("endpoint")]
    public IReadOnlyList<EndpointOptions> Endpoints { get; init; } = [];

    /// <summary>Limits how many values a label may have.</summary>
    [Block("cardinality_guard")]
    public CardinalityOptions? CardinalityGuard { get; init; }

    /// <summary>Has no effect: the spool is always on.</summary>
    [Block("wal")]
    public WalOptions? Wal { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        TenantOptions.CheckId("tenant_id", TenantId, problems);
        EndpointRoutes.CheckCoverage(Endpoints, problems);
        foreach (var endpoint in Endpoints.Where(one => one.Tenants.IsSelective || TenantLabel + TenantId != ""))
            TenantCredentialOptions.CheckTenantHeader(endpoint.Http, problems);
        for (var i = 0; i < Endpoints.Count; i++)
            for (var j = 0; j < i; j++)
                Compare(Endpoints[j], Endpoints[i], problems);
    }

    private static void Compare(EndpointOptions one, EndpointOptions other, OptionProblems problems)
    {
        if (EndpointName.Find(other) is not { } name || EndpointName.Find(one) != name) return;
        if (OptionEquality.AreEqual(one, other))
            problems.Add("endpoint", "two endpoints have the same settings", "remove one of them");
        else if (one.Name.Length > 0 && other.Name.Length > 0)
            problems.Add("endpoint", $"two endpoints are named \"{name}\"", "give each a unique name");
    }
}

/// <summary>Exports of <c>loki.write</c>.</summary>
public sealed record WriteExports
{
    /// <summary>Receiver for lines.</summary>
    [Export("receiver")]
    public required ILogsReceiver Receiver { get; init; }
}

/// <summary><c>endpoint</c> sets where lines are sent, and how.</summary>
public sealed record EndpointOptions : IValidated, IEndpointOptions
{
    /// <inheritdoc/>
    [Argument("url", Required = true)]
    public string Url { get; init; } = "";

    /// <inheritdoc/>
    [Argument("name")]
    public string Name { get; init; } = "";

    /// <inheritdoc/>
    [Argument("match")]
    public string? Match { get; init; }

    /// <inheritdoc/>
    [Argument("unmatched")]
    public bool Unmatched { get; init; }

    /// <summary>Headers of each push.</summary>
    [Argument("headers")]
    public IReadOnlyDictionary<string, string> Headers { get; init; } = new Dictionary<string, string>();

    /// <summary>Maximum time to wait for more lines before a push.</summary>
    [Argument("batch_wait")]
    [Wait]
    [Range(Min = "1ms"), Clamped]
    public TimeSpan BatchWait { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Maximum push size, in bytes of lines.</summary>
    [Argument("batch_size")]
    [Range(Min = "1B"), Clamped]
    public ByteSize BatchSize { get; init; } = new(1024 * 1024);

    /// <summary>Request timeout.</summary>
    [Argument("remote_timeout")]
    [Wait]
    [Range(Min = "1ms"), Clamped]
    public TimeSpan RemoteTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Tenant of entries that have none.</summary>
    [Argument("tenant_id")]
    public string TenantId { get; init; } = "";

    /// <summary>Whether Weir checks that a real receiver is behind a 2xx response, by sending an invalid request that a
    /// receiver must reject. It does so if the first 2xx looks like that of another site, or a later 2xx differs from
    /// the earlier ones. If the check is off, another site that answers in place of the receiver goes
    /// unnoticed.</summary>
    [Argument("verify_receiver")]
    public bool VerifyReceiver { get; init; } = true;

    /// <summary>Backoff after the first failed push. It doubles with each retry.</summary>
    [Argument("min_backoff_period")]
    [Wait]
    [Range(Min = "1ms"), Clamped]
    public TimeSpan MinBackoffPeriod { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Maximum backoff between retries.</summary>
    [Argument("max_backoff_period")]
    [Wait]
    [Range(Min = "1ms"), Clamped]
    public TimeSpan MaxBackoffPeriod { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Failed pushes after which the lines become a dead letter, which is sent again after the endpoint's
    /// next success. 0 or not set: they are retried until they are
    /// accepted.</summary>
    [Argument("max_backoff_retries")]
    [Range(Min = "0"), Clamped]
    public int? MaxBackoffRetries { get; init; }

    /// <summary>Whether a push is retried after status 429. Otherwise it becomes a dead letter.</summary>
    [Argument("retry_on_http_429")]
    public bool RetryOnHttp429 { get; init; } = true;

    /// <summary>Whether lines that Loki rejects as too far behind are sent again with a <c>__time_shard__</c> label.
    /// This adds a stream for each hour or day of such lines.</summary>
    [Argument("time_sharding")]
    public bool TimeSharding { get; init; } = true;

    /// <summary>Authentication, TLS and proxy.</summary>
    [Inline]
    public HttpClientOptions Http { get; init; } = new();

    /// <summary>How lines are buffered before the spool.</summary>
    [Block("queue_config")]
    public QueueOptions Queue { get; init; } = new();

    /// <summary>How Weir queries the endpoint for stored entries before it retries a push with an unknown
    /// outcome.</summary>
    [Block("reconcile")]
    public ReconcileOptions Reconcile { get; init; } = new();

    /// <summary>Tenants with their own credentials.</summary>
    [Inline]
    public EndpointTenantOptions Tenants { get; init; } = new();

    /// <summary>Limits for each tenant, across all nodes of a cluster.</summary>
    [Block("tenant_limits")]
    public TenantLimitOptions? TenantLimits { get; init; }

    /// <summary>Limits the backlog of this endpoint, so that its outage does not stop the others.</summary>
    [Block("backlog")]
    public BacklogOptions? Backlog { get; init; }

    /// <summary>The address and credentials for one tenant's queries. It is set only in the copy of the options that is
    /// made for that tenant.</summary>
    internal LookupAddress? TenantLookup { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        EndpointRoutes.Check(this, hasSamples: false, problems);
        EndpointName.Check(this, problems, "http://loki:3100/loki/api/v1/push");
        if (HttpAddress.TryParse(Url, out _, out _)
            && Reconcile is { Enabled: ReconcileMode.Always, Url.Length: 0 } && LookupAddress.Of(this) is null)
        {
            problems.Add("reconcile", $"url does not end with {LookupAddress.PushPath}, so the query URL cannot be "
                + "derived", "set url in the reconcile block to the query_range URL");
        }

        if (MaxBackoffPeriod < MinBackoffPeriod)
            problems.Warn("max_backoff_period", "is shorter than min_backoff_period, and limits every wait");
    }
}

/// <summary><c>tenant_limits</c> limits what each tenant can send to the endpoint. In a cluster the limits are for
/// all nodes together.</summary>
public sealed record TenantLimitOptions : IValidated
{
    /// <summary>Bytes of lines per second. 0: no limit.</summary>
    [Argument("rate")]
    public ByteSize Rate { get; init; }

    /// <summary>Bytes of lines that can be sent at once after a pause. 0: the same as <c>rate</c>.</summary>
    [Argument("burst")]
    public ByteSize Burst { get; init; }

    /// <summary>Maximum bytes of lines in flight. One push is always allowed. 0: no limit.</summary>
    [Argument("max_in_flight_bytes")]
    public ByteSize MaxInFlightBytes { get; init; }

    internal TenantLimits ToLimits() =>
        new(Rate.Bytes, Burst.Bytes > 0 ? Burst.Bytes : Rate.Bytes, MaxInFlightBytes.Bytes);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Burst.Bytes > 0 && Rate.Bytes == 0) problems.Add("burst", "requires rate", "set rate too");
        if (Rate.Bytes == 0 && MaxInFlightBytes.Bytes == 0)
            problems.Add("tenant_limits", "no limit is set", "set rate or max_in_flight_bytes");
    }
}

/// <summary><c>queue_config</c> sets how lines are buffered before the spool. All endpoints share these settings: if
/// they differ, the smallest <c>capacity</c> and the largest <c>min_shards</c> and <c>drain_timeout</c> are
/// used.</summary>
public sealed record QueueOptions
{
    /// <summary>Maximum bytes of buffered lines.</summary>
    [Argument("capacity")]
    [Range(Min = "1B"), Clamped]
    public ByteSize Capacity { get; init; } = new(10 * 1024 * 1024);

    /// <summary>Number of lanes that streams are divided among. Each sends one push at a time.</summary>
    [Argument("min_shards")]
    [Range(Min = "1", Max = "1024"), Clamped]
    public int MinShards { get; init; } = 1;

    /// <summary>How long shutdown waits for pushes that make progress. The rest stays in the spool.</summary>
    [Argument("drain_timeout")]
    [Wait]
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Whether a full queue applies backpressure to sources. If no endpoint enables it, lines are dropped and
    /// counted.</summary>
    [Argument("block_on_overflow")]
    public bool BlockOnOverflow { get; init; } = true;
}

/// <summary><c>wal</c> has no effect: the spool is always on.</summary>
public sealed record WalOptions
{
    /// <summary>Has no effect.</summary>
    [Argument("enabled")]
    public bool Enabled { get; init; }

    /// <summary>Has no effect.</summary>
    [Argument("max_segment_age")]
    public TimeSpan MaxSegmentAge { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Has no effect.</summary>
    [Argument("min_read_frequency")]
    public TimeSpan MinReadFrequency { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Has no effect.</summary>
    [Argument("max_read_frequency")]
    public TimeSpan MaxReadFrequency { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Has no effect.</summary>
    [Argument("drain_timeout")]
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(30);
}
