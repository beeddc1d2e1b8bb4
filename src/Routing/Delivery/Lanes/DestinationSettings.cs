using System.Collections.ObjectModel;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Balancing;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Delivery.Successes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>One endpoint of a destination. If a reload leaves the settings equal, the endpoint's lane writers keep
/// running.</summary>
public sealed record EndpointSettings
{
    /// <summary>The name of the endpoint's lanes in the spool. It is stable across restarts.</summary>
    public required string Name { get; init; }

    /// <summary>The endpoint's earlier names. A backlog under one of them belongs to this endpoint, and is sent
    /// first.</summary>
    public IReadOnlyList<string> FormerNames { get; init; } = [];

    /// <summary>Host and port, for metrics.</summary>
    public required string Host { get; init; }

    /// <summary>The tenant for entries that have none; empty to send them without a tenant.</summary>
    public string TenantId { get; init; } = "";

    /// <summary>The client for pushes. The creator of the settings disposes of it.</summary>
    public required IPushClient Client { get; init; }

    /// <summary>Queries the endpoint for stored entries after a push with an unknown outcome; null if it is not
    /// queried.</summary>
    public EndpointLookup? Lookup { get; init; }

    /// <summary>The most bytes of lines in one push. A single larger entry is still sent.</summary>
    public int BatchBytes { get; init; } = 1024 * 1024;

    /// <summary>The longest time that an entry waits for its fragment to fill.</summary>
    public TimeSpan BatchWait { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The timeout of one push request.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromMilliseconds(500);

    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Failed attempts after which a push becomes a dead letter; 0: never.</summary>
    public int RetriesMax { get; init; }

    /// <summary>Whether a push is retried after status 429. Otherwise it becomes a dead letter.</summary>
    public bool RetryOnRateLimit { get; init; } = true;

    /// <summary>The most entries in one push. A single fragment with more entries is still sent whole.</summary>
    public int EntriesMax { get; init; } = int.MaxValue;

    /// <summary>Data that is older than this when it is about to be pushed is dropped. Zero means no limit.</summary>
    public TimeSpan AgeMax { get; init; }

    /// <summary>The relabeling rules, and the kinds of sample data that the endpoint gets.</summary>
    public SampleView View { get; init; } = SampleView.Whole;

    /// <summary>The limits for each tenant, across all nodes; null if Weir applies none.</summary>
    public TenantLimits? TenantLimits { get; init; }

    /// <summary>The path of the endpoint's URL, if it can help to identify the backend.</summary>
    internal string Path { get; init; } = "";

    /// <summary>The URL's entry in the history of successful responses. If it is null, successes are not compared with
    /// earlier ones.</summary>
    internal KnownUrl? Url { get; init; }

    /// <summary>Whether streams with old lines or a high rate get requests of their own, and queries if necessary. In a
    /// shared request, Loki could reject their lines without reporting it.</summary>
    internal bool ProvesPushes { get; init; } = true;

    /// <summary>Whether lines that Loki rejects as too far behind are sent again in a separate stream for their hour or
    /// day.</summary>
    internal bool TimeSharding { get; init; }

    /// <summary>The rate at which the whole fleet sends a backlog of traces after an outage; 0 for no pacing. The real
    /// rate is higher if many new traces arrive, and can be lower unless <see cref="IsPaceConfigured"/> is
    /// true.</summary>
    internal int BacklogTracesPerSecond { get; init; }

    /// <summary>Whether <see cref="BacklogTracesPerSecond"/> was set explicitly.</summary>
    internal bool IsPaceConfigured { get; init; }

    internal BacklogLimit Backlog { get; init; }

    /// <summary>The endpoint's tenant entries; null if all tenants are sent with the endpoint's own
    /// credentials.</summary>
    internal TenantTable? Tenants { get; init; }

    /// <summary>The tenant that the data of a lane is pushed for.</summary>
    internal string ResolveTenant(string tenant) => tenant.Length > 0 ? tenant : TenantId;

    internal TenantRule GetRule(string tenant) => Tenants?.Current.GetRule(ResolveTenant(tenant)) ?? TenantRule.Send;

    internal TenantLimits? GetLimits(string tenant) => Tenants?.Find(ResolveTenant(tenant))?.Limits ?? TenantLimits;

    /// <summary>A tenant with an entry has its own lookup, so that a denied query affects no other tenant.</summary>
    internal EndpointLookup? GetLookup(string tenant) => Tenants?.Find(ResolveTenant(tenant))?.Lookup ?? Lookup;
}

/// <summary>The settings of a destination: its endpoints, and how entries are labelled, limited and partitioned before
/// the spool.</summary>
public sealed record DestinationSettings
{
    public IReadOnlyList<EndpointSettings> Endpoints { get; init; } = [];

    /// <summary>Finds the endpoint with this current or former name; null if none is configured.</summary>
    public EndpointSettings? EndpointOf(string name) =>
        Endpoints.FirstOrDefault(one => one.Name == name || one.FormerNames.Contains(name));

    /// <summary>The tenant rules by endpoint name. An endpoint that is not listed accepts all tenants.</summary>
    internal IReadOnlyDictionary<string, TenantRouting> Tenants { get; init; } =
        new Dictionary<string, TenantRouting>();

    /// <summary>Maps the name of a replaced endpoint to the name of the endpoint that inherits its backlog.</summary>
    internal IReadOnlyDictionary<string, string> Successors { get; init; } = new Dictionary<string, string>();

    /// <summary>The routes of the <see cref="Endpoints"/>. In a fleet, data follows the writers' routes
    /// instead.</summary>
    internal RouteSet Routes { get; init; } = RouteSet.None;

    internal TenantChoice TenantChoice { get; init; } = TenantChoice.None;

    internal TenantRouting GetTenants(string endpoint) => Tenants.GetValueOrDefault(endpoint, TenantRouting.SendAll);

    /// <summary>The tenant that is shown for entries: their own, or else the default tenant of the first
    /// endpoint.</summary>
    internal string TenantOf(string own) => own.Length == 0 && Endpoints is [var first, ..] ? first.TenantId : own;

    /// <summary>Labels that are added to every entry that does not already have them.</summary>
    public IReadOnlyList<Label> ExternalLabels { get; init; } = [];

    /// <summary>The most streams in a fragment, or 0 for no limit. Entries of further streams are dropped and
    /// counted.</summary>
    public int StreamsMax { get; init; }

    /// <summary>The most entries in a fragment.</summary>
    public int EntriesMax { get; init; } = int.MaxValue;

    /// <summary>The limit on the values of each label; null if labels are not counted.</summary>
    public CardinalityOptions? CardinalityGuard { get; init; }

    /// <summary>The series limiters by endpoint name, or under "" if all endpoints get the same samples. Empty if
    /// series are not limited.</summary>
    internal IReadOnlyDictionary<string, SeriesLimiter> SeriesLimiters { get; init; } =
        ReadOnlyDictionary<string, SeriesLimiter>.Empty;

    /// <summary>The most tenants that may be active at a time.</summary>
    public int TenantsMax { get; init; } = 10_000;

    /// <summary>The most bytes of batches that may wait for the fragment builders.</summary>
    public long CapacityBytes { get; init; } = 10 * 1024 * 1024;

    /// <summary>Whether sources wait when the capacity is used up; if not, batches are dropped and counted.</summary>
    public bool BlockOnOverflow { get; init; } = true;

    /// <summary>The number of partitions over which a tenant's streams are spread. Each has its own builder and lane
    /// writer.</summary>
    public int Partitions { get; init; } = 1;

    /// <summary>Distinguishes the current partitions from those before a change of <c>min_shards</c>, so that the new
    /// lanes wait for the old ones. It is the number of partitions after such a change, and otherwise 0. See
    /// <see cref="PartitionNumber"/>.</summary>
    internal int Layout { get; init; }

    internal int GetPartition(LabelSet stream) =>
        PartitionNumber.Create((int)(stream.Hash % (ulong)Math.Max(Partitions, 1)), Layout);

    /// <summary>Whether this node pushes the fragments itself, even if it is in a cluster.</summary>
    public bool IsLocal { get; init; }

    /// <summary>Chooses one endpoint for each OTLP record; null if every endpoint gets all records.</summary>
    internal RecordRouter? Router { get; init; }

    /// <summary>Selects the header or user name of a received OTLP request that is stored as its tenant; null if
    /// requests have no tenant.</summary>
    internal PassedValue? Passed { get; init; }

    /// <summary>How long a stop waits for writers that make progress; the rest stays in the spool.</summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(15);
}
