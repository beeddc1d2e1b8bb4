using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Routing.Delivery.Destinations;

/// <summary><c>prometheus.remote_write</c> sends samples to Prometheus, Mimir and other servers that
/// accept remote write.</summary>
[Component("prometheus.remote_write", Exports = typeof(RemoteWriteExports))]
public sealed record RemoteWriteOptions : IValidated
{
    /// <summary>Labels for every series that does not have them.</summary>
    [Argument("external_labels")]
    public IReadOnlyDictionary<string, string> ExternalLabels { get; init; } = new Dictionary<string, string>();

    /// <summary>Label whose value is the tenant of series that have none. The label is kept. In a fleet, set it on the
    /// hosts.</summary>
    [Argument("tenant_label")]
    public string TenantLabel { get; init; } = "";

    /// <summary>Tenant of series that have none and lack <c>tenant_label</c>. It overrides the endpoint's tenant. In a
    /// fleet, set it on the hosts.</summary>
    [Argument("tenant_id")]
    public string TenantId { get; init; } = "";

    /// <summary>Maximum number of active tenants. Samples of additional tenants become dead letters of their own
    /// tenant.</summary>
    [Argument("max_tenants")]
    [Range(Min = "1", Max = "100000")]
    public int MaxTenants { get; init; } = new DestinationSettings().TenantsMax;

    /// <summary>Limits the number of active series. In a fleet, set it on the hosts.</summary>
    [Block("series_guard")]
    public SeriesGuardOptions? SeriesGuard { get; init; }

    /// <summary>A server that gets the samples.</summary>
    [Block("endpoint")]
    public IReadOnlyList<RemoteWriteEndpointOptions> Endpoints { get; init; } = [];

    /// <summary>Has no effect: the spool keeps samples until they are delivered.</summary>
    [Block("wal")]
    public RemoteWriteWalOptions? Wal { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        TenantOptions.CheckId("tenant_id", TenantId, problems);
        EndpointRoutes.CheckCoverage(Endpoints, problems);
        foreach (var endpoint in Endpoints.Where(one => one.Tenants.IsSelective || TenantLabel + TenantId != ""))
            TenantCredentialOptions.CheckTenantHeader(endpoint.Http, problems);
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var endpoint in Endpoints)
        {
            if (endpoint.Name.Length == 0 || names.Add(endpoint.Name)) continue;
            problems.Add("endpoint", $"two endpoints are named \"{endpoint.Name}\"",
                "give each a unique name, which identifies its backlog");
        }

        if (Endpoints.Where((one, i) => one.Name.Length == 0
            && Endpoints.Take(i).Any(other => OptionEquality.AreEqual(one, other))).Any())
            problems.Add("endpoint", "two endpoints have the same settings", "remove one of them");
    }
}

/// <summary>Exports of <c>prometheus.remote_write</c>.</summary>
public sealed record RemoteWriteExports
{
    /// <summary>Receiver for samples.</summary>
    [Export("receiver")]
    public required ISamplesReceiver Receiver { get; init; }
}

/// <summary><c>endpoint</c> sets where samples are sent, and how.</summary>
public sealed record RemoteWriteEndpointOptions : IValidated, IEndpointOptions
{
    private const string TenantHeader = "X-Scope-OrgID";
    private const string Version1 = "prometheus.WriteRequest";
    private const string Version2 = "io.prometheus.write.v2.Request";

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

    /// <summary>Headers of each push. <c>X-Scope-OrgID</c> sets the tenant.</summary>
    [Argument("headers")]
    public IReadOnlyDictionary<string, string> Headers { get; init; } = new Dictionary<string, string>();

    /// <summary>Request timeout.</summary>
    [Argument("remote_timeout")]
    [Range(Min = "1ms"), Clamped]
    [Wait]
    public TimeSpan RemoteTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Version of remote write. Version 2.0 needs more CPU time, because samples are
    /// stored as version 1.0.</summary>
    [Argument("protobuf_message")]
    public string ProtobufMessage { get; init; } = Version1;

    /// <summary>Whether Weir checks that a real receiver is behind a 2xx response, by sending an invalid request that a
    /// receiver must reject. It does so if the first 2xx looks like that of another site, or a later 2xx differs from
    /// the earlier ones. If the check is off, another site that answers in place of the receiver goes
    /// unnoticed.</summary>
    [Argument("verify_receiver")]
    public bool VerifyReceiver { get; init; } = true;

    /// <summary>Whether exemplars are sent.</summary>
    [Argument("send_exemplars")]
    public bool SendExemplars { get; init; } = true;

    /// <summary>Whether native histograms are sent.</summary>
    [Argument("send_native_histograms")]
    public bool SendNativeHistograms { get; init; }

    /// <summary>Has no effect: a lane has one connection, and looks up its address every 15 minutes.</summary>
    [Argument("round_robin_dns")]
    public bool RoundRobinDns { get; init; }

    /// <summary>Authentication, TLS and proxy.</summary>
    [Inline]
    public HttpClientOptions Http { get; init; } = new() { EnableHttp2 = false };

    /// <summary>How samples are buffered and sent.</summary>
    [Block("queue_config")]
    public RemoteWriteQueueOptions Queue { get; init; } = new();

    /// <summary>Tenants with their own credentials.</summary>
    [Inline]
    public EndpointTenantOptions Tenants { get; init; } = new();

    /// <summary>Limits for each tenant, across all nodes of a cluster, in bytes before compression.</summary>
    [Block("tenant_limits")]
    public TenantLimitOptions? TenantLimits { get; init; }

    /// <summary>Limits the backlog of this endpoint, so that its outage does not stop the others.</summary>
    [Block("backlog")]
    public BacklogOptions? Backlog { get; init; }

    /// <summary>How types, help texts and units are sent.</summary>
    [Block("metadata_config")]
    public RemoteWriteMetadataOptions Metadata { get; init; } = new();

    /// <summary>Rules for the samples of this endpoint. They are applied after the external labels.</summary>
    [Block("write_relabel_config")]
    public IReadOnlyList<RuleOptions> WriteRelabelRules { get; init; } = [];

    /// <summary>Signs pushes for Amazon Managed Service for Prometheus.</summary>
    [Block("sigv4")]
    public SigV4Options? SigV4 { get; init; }

    /// <summary>Gets tokens for Azure Monitor.</summary>
    [Block("azuread")]
    public AzureAdOptions? AzureAd { get; init; }

    /// <summary>Not supported. An endpoint with it is rejected with an error.</summary>
    [Block("google_iam")]
    public GoogleIamOptions? GoogleIam { get; init; }

    /// <summary>The value of the <c>X-Scope-OrgID</c> header; empty if it is not set.</summary>
    string IEndpointOptions.TenantId => Headers.FirstOrDefault(
        header => string.Equals(header.Key, TenantHeader, StringComparison.OrdinalIgnoreCase)).Value ?? "";

    /// <summary>The HTTP client settings, including SigV4 and Azure AD authentication.</summary>
    public HttpClientOptions Client => Http with { SigV4 = SigV4, AzureAd = AzureAd };

    /// <summary>Whether the endpoint uses remote write 2.0.</summary>
    public bool IsVersion2 => ProtobufMessage == Version2;

    /// <summary>The relabeling rules, and the kinds of data that this endpoint gets.</summary>
    internal SampleView View => new(
        new RelabelRules(WriteRelabelRules), SendExemplars, SendNativeHistograms,
        Metadata.Send ? Metadata.SendInterval : null);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        EndpointRoutes.Check(this, hasSamples: true, problems);
        EndpointName.Check(this, problems, "http://prometheus:9090/api/v1/write");
        if (ProtobufMessage is not (Version1 or Version2))
            problems.Add("protobuf_message", $"\"{ProtobufMessage}\" is not a remote write message type",
                $"use {Version1}");
        var hasOther = Http.IsAuthenticated || (SigV4 is not null && AzureAd is not null);
        if (hasOther && (SigV4 is not null || AzureAd is not null))
            problems.Add(SigV4 is not null ? "sigv4" : "azuread", "only one authentication method may be set",
                "remove the other one");
        if (Tenants.Entries.Any(tenant => tenant.Reconcile is not null))
            problems.Warn("tenant", "reconcile has no effect, because remote write has no lookups", "remove the block");
        if (GoogleIam is not null)
            problems.Add("google_iam", "Google authentication is not supported yet", "use an authenticating proxy");
    }
}

/// <summary><c>queue_config</c> sets how samples are buffered and sent. They are buffered in the spool, so some
/// arguments of Prometheus' in-memory queue have no effect.</summary>
/// <seealso href="docs/reference/components/prometheus.remote_write.md"/>
public sealed record RemoteWriteQueueOptions : IValidated
{
    /// <summary>Has no effect: the queue in front of the spool is limited in bytes.</summary>
    [Argument("capacity")]
    [Range(Min = "1"), Clamped]
    public int Capacity { get; init; } = 10_000;

    /// <summary>Number of lanes that series are divided among. Each sends one push at a time.</summary>
    [Argument("min_shards")]
    [Range(Min = "1", Max = "1024"), Clamped]
    public int MinShards { get; init; } = 1;

    /// <summary>Has no effect: the number of lanes does not change by itself.</summary>
    [Argument("max_shards")]
    [Range(Min = "1"), Clamped]
    public int MaxShards { get; init; } = 50;

    /// <summary>Maximum samples per push. When it is not set, as many as fit into 1 MiB before compression.</summary>
    [Argument("max_samples_per_send")]
    [Range(Min = "1"), Clamped]
    public int? MaxSamplesPerSend { get; init; }

    /// <summary>Maximum time to wait for more samples, at most one second.</summary>
    [Argument("batch_send_deadline")]
    [Range(Min = "1ms"), Clamped]
    public TimeSpan BatchSendDeadline { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Backoff after the first failed push. It doubles with each retry.</summary>
    [Argument("min_backoff")]
    [Range(Min = "1ms"), Clamped]
    public TimeSpan MinBackoff { get; init; } = TimeSpan.FromMilliseconds(30);

    /// <summary>Maximum backoff between retries.</summary>
    [Argument("max_backoff")]
    [Range(Min = "1ms"), Clamped]
    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Whether a push is retried after status 429. Otherwise it becomes a dead letter.</summary>
    [Argument("retry_on_http_429")]
    public bool RetryOnHttp429 { get; init; } = true;

    /// <summary>Older samples are dropped and counted as <c>too_old</c>, on arrival and before each push attempt. For
    /// samples stored together, the newest timestamp applies. 0: no limit.</summary>
    [Argument("sample_age_limit")]
    [Range(Min = "0s")]
    public TimeSpan SampleAgeLimit { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (MaxBackoff < MinBackoff) problems.Warn("max_backoff", "is shorter than min_backoff, and limits every wait");
    }
}

/// <summary><c>metadata_config</c> sets how types, help texts and units are sent. They are sent with samples.</summary>
public sealed record RemoteWriteMetadataOptions
{
    /// <summary>Whether metadata is sent.</summary>
    [Argument("send")]
    public bool Send { get; init; } = true;

    /// <summary>How often the metadata of each metric is sent.</summary>
    [Argument("send_interval")]
    [Range(Min = "1s"), Clamped]
    public TimeSpan SendInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Has no effect: a push is limited in bytes.</summary>
    [Argument("max_samples_per_send")]
    public int MaxSamplesPerSend { get; init; } = 2000;
}

/// <summary><c>wal</c> has no effect: the spool keeps samples until they are delivered.</summary>
public sealed record RemoteWriteWalOptions
{
    /// <summary>Has no effect.</summary>
    [Argument("truncate_frequency")]
    public TimeSpan TruncateFrequency { get; init; } = TimeSpan.FromHours(2);

    /// <summary>Has no effect.</summary>
    [Argument("min_keepalive_time")]
    public TimeSpan MinKeepaliveTime { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Has no effect.</summary>
    [Argument("max_keepalive_time")]
    public TimeSpan MaxKeepaliveTime { get; init; } = TimeSpan.FromHours(8);
}
