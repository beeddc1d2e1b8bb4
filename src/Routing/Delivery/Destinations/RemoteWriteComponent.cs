using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Component <c>prometheus.remote_write</c>: configures a destination for samples, which use the same spool,
/// lanes and dead letters as lines.</summary>
/// <remarks>The receiver stays the same over reloads.</remarks>
/// <param name="open">Creates the client of an endpoint. The component disposes of it.</param>
public sealed class RemoteWriteComponent(
    IComponentHost host, NodeDelivery delivery, Func<RemoteWriteEndpointOptions, IPushClient> open,
    IClusterWriters? writers = null, Func<string, bool>? isUndefined = null)
    : DestinationComponent<RemoteWriteOptions, RemoteWriteEndpointOptions>(host, delivery, writers, isUndefined)
{
    // A scrape cannot be repeated after a crash, so samples wait in memory for at most this long.
    private static readonly TimeSpan BatchWaitMax = TimeSpan.FromSeconds(1);

    /// <summary>The file for the known series of <c>series_guard</c>; null if they are not stored.</summary>
    internal ISeriesFile? SeriesFile { get; init; }

    internal bool IsDroppingSeries => Guard.FindFaults().Any(fault => fault.Kind == DestinationFaults.SeriesDropped);

    private SeriesGuard Guard => field ??= new(Id, SeriesFile, HasBlockedSources, Log, Time);

    public override async Task RunAsync(CancellationToken cancel)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task[] loops = [base.RunAsync(either.Token), Guard.RunAsync(either.Token)];
        var ended = await Task.WhenAny(loops);
        either.Cancel();
        await Task.WhenAll(loops).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        cancel.ThrowIfCancellationRequested();
        await ended;
    }

    public override ValueTask DisposeAsync()
    {
        Guard.Flush();
        return base.DisposeAsync();
    }

    protected override void CheckReload(RemoteWriteOptions options) => CheckRoutes(options.Endpoints);

    protected override async ValueTask ApplyAsync(RemoteWriteOptions options, CancellationToken cancel)
    {
        var viewsDiffer = options.Endpoints.Select(endpoint => endpoint.View).Distinct().Count() > 1;
        if (viewsDiffer && options.Endpoints.Any(endpoint => endpoint.Tenants.Others == OtherTenants.Skip))
        {
            throw new ComponentException(
                "other_tenants = \"skip\" requires that all endpoints get the same samples; give them equal "
                + "write_relabel_config, metadata_config, send_exemplars and send_native_histograms");
        }

        if (IsInCluster && viewsDiffer)
        {
            throw new ComponentException(
                "in a cluster all endpoints of a prometheus.remote_write get the same samples: use a separate "
                + "component for each, or equal write_relabel_config, send_exemplars and send_native_histograms");
        }

        if (IsClusterWriter && Delivery.UsesBroker && options.Endpoints.Any(one => one.WriteRelabelRules.Count > 0))
        {
            Events.Log.Write(LogSeverity.Warn, Id,
                "write_relabel_config applies only to samples that this node collects: samples from agents are "
                + "relabelled by the agents' configuration");
        }

        if (options.Endpoints.Any(endpoint => endpoint.Backlog is not null)) RejectOverBroker("backlog");
        CheckRoutes(options.Endpoints);
        var named = Twins.Name(
            options.Endpoints, one => (one.Headers, one.Http), (one, name) => one with { Name = name });
        // The series guard reserves room for targets that it has not seen a scrape of. Mark all targets as unscraped
        // before the guard starts, so that its first scrapes are recognized as such. Mark them again afterwards,
        // because a scrape in between may not have passed the guard.
        if (options.SeriesGuard is not null) Events.UnscrapedTargets.BeginRound(Host.Time);
        await ApplyAsync(named, endpoints => SettingsOf(options, endpoints) with
        {
            SeriesLimiters = ApplyGuard(options.SeriesGuard, endpoints, viewsDiffer),
        });
        if (options.SeriesGuard is not null) Events.UnscrapedTargets.BeginRound(Host.Time);
        CheckRole(options);
        Host.Export(new RemoteWriteExports { Receiver = Delivery.SamplesReceiverOf(Id) });
    }

    private protected override IEnumerable<Fault> FindGuardFaults() => Guard.FindFaults();

    private protected override long? GetAccount(RemoteWriteEndpointOptions endpoint) =>
        EndpointAccount.Hash(endpoint, endpoint.Headers, endpoint.Client, endpoint.Tenants);

    private protected override long? GetTenantlessAccount(RemoteWriteEndpointOptions endpoint)
    {
        var headers = endpoint.Headers.Where(header => !EndpointAccount.IsTenantHeader(header.Key)).ToDictionary();
        return EndpointAccount.HasTenantHeader(headers, endpoint.Client)
            ? null : GetAccount(endpoint with { Headers = headers });
    }

    private protected override (RemoteWriteEndpointOptions Shared, EndpointTenantOptions Tenants) SplitTenants(
        RemoteWriteEndpointOptions endpoint) =>
        (endpoint with { Tenants = EndpointTenantOptions.None, Match = null, Unmatched = false }, endpoint.Tenants);

    private protected override (LazyClient<IPushClient>?, LazyClient<ILogQuery>?) CreateClients(
        RemoteWriteEndpointOptions endpoint, TenantOptions tenant) => (
        tenant.Credentials.IsEmpty ? null : new LazyClient<IPushClient>(() => open(endpoint with
        {
            Url = TenantCredentialOptions.RemoveUser(HttpAddress.Parse(endpoint.Url)).AbsoluteUri,
            Headers = new Dictionary<string, string>(),
            Http = tenant.Credentials.ApplyTo(endpoint.Http),
            SigV4 = null,
            AzureAd = null,
        })),
        null);

    protected override EndpointSettings Open(RemoteWriteEndpointOptions endpoint, string name, string host) => new()
    {
        Name = name,
        Host = host,
        TenantId = ((IEndpointOptions)endpoint).TenantId,
        Client = open(endpoint),
        EntriesMax = endpoint.Queue.MaxSamplesPerSend ?? int.MaxValue,
        AgeMax = endpoint.Queue.SampleAgeLimit,
        BatchWait = endpoint.Queue.BatchSendDeadline < BatchWaitMax ? endpoint.Queue.BatchSendDeadline : BatchWaitMax,
        Timeout = endpoint.RemoteTimeout,
        BackoffMin = endpoint.Queue.MinBackoff,
        BackoffMax = endpoint.Queue.MaxBackoff,
        RetryOnRateLimit = endpoint.Queue.RetryOnHttp429,
        TenantLimits = endpoint.TenantLimits?.ToLimits(),
        Backlog = endpoint.Backlog?.ToLimit() ?? default,
        View = endpoint.View,
    };

    /// <summary>Returns the series limiters. If the endpoints have different rules, they get different series, so each
    /// has its own limiter under its name. Otherwise they share one limiter under "".</summary>
    private Dictionary<string, SeriesLimiter> ApplyGuard(
        SeriesGuardOptions? options, IReadOnlyList<EndpointSettings> endpoints, bool viewsDiffer)
    {
        var tenants = endpoints.Select(one => one.TenantId).Distinct().ToList();
        // A host does not know the default tenant of the writers.
        var tenant = tenants.Count == 1 && (IsClusterWriter || !IsInCluster) ? tenants[0] : "";
        EndpointGroup[] groups = viewsDiffer
            ? [.. endpoints.Select(one => new EndpointGroup([one.Name], one.TenantId))]
            : [new EndpointGroup([.. endpoints.Select(one => one.Name)], tenant)];
        return Guard.Apply(options, groups).Index()
            .ToDictionary(one => viewsDiffer ? endpoints[one.Index].Name : "", one => one.Item, StringComparer.Ordinal);
    }

    /// <summary>Whether any source is under backpressure. A source that waits for any destination sends nothing to this
    /// one either.</summary>
    private bool HasBlockedSources() => Delivery.IsHeld(Id) || Delivery.SpoolTrouble is not null
        || Delivery.Lanes.Any(lane => lane.BlockedSources.Count > 0);

    private static DestinationSettings SettingsOf(
        RemoteWriteOptions options, IReadOnlyList<EndpointSettings> endpoints)
    {
        var settings = new DestinationSettings
        {
            Endpoints = endpoints,
            TenantChoice = new TenantChoice(options.TenantLabel, options.TenantId),
            TenantsMax = options.MaxTenants,
            ExternalLabels = [.. options.ExternalLabels.Select(pair => new Label(pair.Key, pair.Value))],
        };
        return endpoints.Count == 0 ? settings : settings with
        {
            EntriesMax = endpoints.Min(endpoint => endpoint.EntriesMax),
            Partitions = options.Endpoints.Max(endpoint => endpoint.Queue.MinShards),
        };
    }
}
