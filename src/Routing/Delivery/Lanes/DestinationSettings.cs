using System.Collections.ObjectModel;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Balancing;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>One endpoint of a destination. Equal settings keep their writers running over a reload.</summary>
public sealed record EndpointSettings
{
    /// <summary>Names its lanes in the spool: stable over restarts.</summary>
    public required string Name { get; init; }

    /// <summary>Names that it had: what waits under them is its own, and goes first.</summary>
    public IReadOnlyList<string> FormerNames { get; init; } = [];

    /// <summary>Host and port, for metrics.</summary>
    public required string Host { get; init; }

    /// <summary>Tenant of entries that name none; "" for none.</summary>
    public string TenantId { get; init; } = "";

    /// <summary>Where pushes go. Owned by whoever made the settings.</summary>
    public required IPushClient Client { get; init; }

    /// <summary>How it is asked what it has stored, after a push of unknown outcome; null: it is not asked.</summary>
    public EndpointLookup? Lookup { get; init; }

    /// <summary>Bytes of lines that one push carries at the most, save that one entry is always sent.</summary>
    public int BatchBytes { get; init; } = 1024 * 1024;

    /// <summary>Longest wait of an entry for its fragment to fill.</summary>
    public TimeSpan BatchWait { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a push can take.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromMilliseconds(500);

    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Failed attempts after which a push becomes a dead letter; 0: never.</summary>
    public int RetriesMax { get; init; }

    /// <summary>Whether 429 is waited out; if not, such a push becomes a dead letter.</summary>
    public bool RetryOnRateLimit { get; init; } = true;

    /// <summary>Entries that one push carries at the most, save that one fragment is always sent whole.</summary>
    public int EntriesMax { get; init; } = int.MaxValue;

    /// <summary>What is older when its turn comes is dropped; zero: nothing is.</summary>
    public TimeSpan AgeMax { get; init; }

    /// <summary>What it gets of samples.</summary>
    public SampleView View { get; init; } = SampleView.Whole;

    /// <summary>What each tenant may send, over all nodes together; null: as much as the endpoint takes.</summary>
    public TenantLimits? TenantLimits { get; init; }

    /// <summary>The path of its URL, where that can tell which backend it is.</summary>
    internal string Path { get; init; } = "";

    /// <summary>Null if it has no URL, so that its successes are not compared with earlier ones.</summary>
    internal KnownUrl? Url { get; init; }

    /// <summary>Whether late and fast streams get the requests and queries that prove their delivery to Loki.</summary>
    internal bool ProvesPushes { get; init; } = true;

    /// <summary>Whether lines that Loki rejects as too far behind are sent again in a stream for their hour.</summary>
    internal bool TimeSharding { get; init; }

    /// <summary>The least pace of a backlog of traces after an outage, for the whole fleet; 0: no pace.</summary>
    internal int BacklogTracesPerSecond { get; init; }

    /// <summary><see cref="BacklogTracesPerSecond"/> is not just the default.</summary>
    internal bool IsPaceConfigured { get; init; }

    internal BacklogLimit Backlog { get; init; }

    /// <summary>Null: all tenants are sent with the endpoint's own credentials.</summary>
    internal TenantTable? Tenants { get; init; }

    /// <summary>The tenant that the data of a lane is pushed for.</summary>
    internal string ResolveTenant(string tenant) => tenant.Length > 0 ? tenant : TenantId;

    internal TenantRule GetRule(string tenant) => Tenants?.Current.GetRule(ResolveTenant(tenant)) ?? TenantRule.Send;

    internal TenantLimits? GetLimits(string tenant) => Tenants?.Find(ResolveTenant(tenant))?.Limits ?? TenantLimits;

    /// <summary>A tenant with an entry has its own lookup, so that a denied query affects no other tenant.</summary>
    internal EndpointLookup? GetLookup(string tenant) => Tenants?.Find(ResolveTenant(tenant))?.Lookup ?? Lookup;
}

/// <summary>What a destination does with entries on the way to its endpoints.</summary>
public sealed record DestinationSettings
{
    public IReadOnlyList<EndpointSettings> Endpoints { get; init; } = [];

    /// <summary>The endpoint that has the name, or had it; null where none is configured.</summary>
    public EndpointSettings? EndpointOf(string name) =>
        Endpoints.FirstOrDefault(one => one.Name == name || one.FormerNames.Contains(name));

    /// <summary>By the name of an endpoint. One that is missing accepts all tenants.</summary>
    internal IReadOnlyDictionary<string, TenantRouting> Tenants { get; init; } =
        new Dictionary<string, TenantRouting>();

    /// <summary>By the name of an endpoint that was replaced: the endpoint that inherits its backlog.</summary>
    internal IReadOnlyDictionary<string, string> Successors { get; init; } = new Dictionary<string, string>();

    internal TenantChoice TenantChoice { get; init; } = TenantChoice.None;

    internal TenantRouting GetTenants(string endpoint) => Tenants.GetValueOrDefault(endpoint, TenantRouting.SendAll);

    /// <summary>The tenant that entries are shown with: their own, or what the first endpoint puts there.</summary>
    internal string TenantOf(string own) => own.Length == 0 && Endpoints is [var first, ..] ? first.TenantId : own;

    /// <summary>Added to every entry that does not have the label itself.</summary>
    public IReadOnlyList<Label> ExternalLabels { get; init; } = [];

    /// <summary>Streams in a fragment at the most; entries of further ones are dropped and counted. 0: no
    /// limit.</summary>
    public int StreamsMax { get; init; }

    /// <summary>Entries in a fragment at the most.</summary>
    public int EntriesMax { get; init; } = int.MaxValue;

    /// <summary>How many values a label may take; null: labels are not counted.</summary>
    public CardinalityOptions? CardinalityGuard { get; init; }

    /// <summary>By the name of an endpoint, or "" if all get the same samples. Empty: series are not limited.</summary>
    internal IReadOnlyDictionary<string, SeriesLimiter> SeriesLimiters { get; init; } =
        ReadOnlyDictionary<string, SeriesLimiter>.Empty;

    /// <summary>Tenants that may have something here at a time.</summary>
    public int TenantsMax { get; init; } = 10_000;

    /// <summary>Bytes of batches that wait for the fragment builders.</summary>
    public long CapacityBytes { get; init; } = 10 * 1024 * 1024;

    /// <summary>Whether sources wait when the capacity is used up; if not, batches are dropped and counted.</summary>
    public bool BlockOnOverflow { get; init; } = true;

    /// <summary>Over how many builders and writers the streams of a tenant are spread.</summary>
    public int Partitions { get; init; } = 1;

    /// <summary>Marks the partitions after their number has changed. See <see cref="PartitionNumber"/>.</summary>
    internal int Layout { get; init; }

    internal int GetPartition(LabelSet stream) =>
        PartitionNumber.Create((int)(stream.Hash % (ulong)Math.Max(Partitions, 1)), Layout);

    /// <summary>Whether fragments are for this node also in a cluster.</summary>
    public bool IsLocal { get; init; }

    /// <summary>Chooses one of the endpoints for each record of OTLP; null: every endpoint gets all.</summary>
    internal RecordRouter? Router { get; init; }

    /// <summary>The value of a request of OTLP that becomes its tenant; null: requests have none.</summary>
    internal PassedValue? Passed { get; init; }

    /// <summary>How long a stop waits for writers that make progress; the rest stays in the spool.</summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(15);
}
