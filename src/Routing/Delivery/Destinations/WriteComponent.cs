using System.Collections.ObjectModel;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Component <c>loki.write</c>: configures a destination for lines, and reports the health of its
/// lanes.</summary>
/// <remarks>The receiver stays the same over reloads.</remarks>
/// <param name="open">Creates the push client of an endpoint. The component disposes of it.</param>
/// <param name="openQuery">Creates the query client of an endpoint. The component disposes of it.</param>
public sealed class WriteComponent(
    IComponentHost host, NodeDelivery delivery, Func<EndpointOptions, IPushClient> open,
    Func<EndpointOptions, LookupAddress, ILogQuery> openQuery, IClusterWriters? writers = null,
    Func<string, bool>? isUndefined = null)
    : DestinationComponent<WriteOptions, EndpointOptions>(host, delivery, writers, isUndefined)
{
    // Caps batch_size: a larger push gains nothing, and Loki rejects pushes of 100 MiB.
    private const long BatchBytesMax = 64 * 1024 * 1024;

    protected override void CheckReload(WriteOptions options) => CheckRoutes(options.Endpoints);

    protected override async ValueTask ApplyAsync(WriteOptions options, CancellationToken cancel)
    {
        if (options.Endpoints.Any(endpoint => endpoint.Backlog is not null)) RejectOverBroker("backlog");
        CheckRoutes(options.Endpoints);
        var named = Twins.Name(
            options.Endpoints, one => (one.Headers, one.Http), (one, name) => one with { Name = name });
        await ApplyAsync(named, endpoints => SettingsOf(options, endpoints));
        CheckRole(options);
        Host.Export(new WriteExports { Receiver = Delivery.ReceiverOf(Id) });
    }

    private protected override long? GetAccount(EndpointOptions endpoint) =>
        EndpointAccount.Hash(endpoint, endpoint.Headers, endpoint.Http, endpoint.Tenants);

    private protected override long? GetTenantlessAccount(EndpointOptions endpoint) =>
        EndpointAccount.HasTenantHeader(endpoint.Headers, endpoint.Http)
            ? null : GetAccount(endpoint with { TenantId = "" });

    private protected override (EndpointOptions Shared, EndpointTenantOptions Tenants) SplitTenants(
        EndpointOptions endpoint) =>
        (endpoint with { Tenants = EndpointTenantOptions.None, Match = null, Unmatched = false }, endpoint.Tenants);

    private protected override (LazyClient<IPushClient>?, LazyClient<ILogQuery>?) CreateClients(
        EndpointOptions endpoint, TenantOptions tenant)
    {
        var noHeaders = ReadOnlyDictionary<string, string>.Empty;
        var address = tenant.QueryCredentials is { } credentials && LookupAddress.Of(endpoint) is { } shared
            ? new LookupAddress(
                TenantCredentialOptions.RemoveUser(shared.Url), credentials.ApplyTo(shared.Http), noHeaders,
                shared.SharesServer)
            : null;
        return (
            tenant.Credentials.IsEmpty ? null : new LazyClient<IPushClient>(() => open(endpoint with
            {
                Url = TenantCredentialOptions.RemoveUser(HttpAddress.Parse(endpoint.Url)).AbsoluteUri,
                Headers = noHeaders,
                Http = tenant.Credentials.ApplyTo(endpoint.Http),
                TenantLookup = address,
            })),
            address is null ? null : new LazyClient<ILogQuery>(() => openQuery(endpoint, address)));
    }

    protected override EndpointSettings Open(EndpointOptions endpoint, string name, string host) => new()
    {
        Name = name,
        Host = host,
        TenantId = endpoint.TenantId,
        Client = open(endpoint),
        Lookup = LookupAddress.Of(endpoint) is { } address
            ? new EndpointLookup(
                openQuery(endpoint, address), address.SharesServer, endpoint.Reconcile.Enabled == ReconcileMode.Always,
                Time)
            : null,
        BatchBytes = (int)Math.Min(endpoint.BatchSize.Bytes, BatchBytesMax),
        BatchWait = endpoint.BatchWait,
        Timeout = endpoint.RemoteTimeout,
        BackoffMin = endpoint.MinBackoffPeriod,
        BackoffMax = endpoint.MaxBackoffPeriod,
        RetriesMax = endpoint.MaxBackoffRetries ?? 0,
        RetryOnRateLimit = endpoint.RetryOnHttp429,
        ProvesPushes = endpoint.Reconcile.Prove,
        TimeSharding = endpoint.TimeSharding,
        TenantLimits = endpoint.TenantLimits?.ToLimits(),
        Backlog = endpoint.Backlog?.ToLimit() ?? default,
    };

    private static DestinationSettings SettingsOf(WriteOptions options, IReadOnlyList<EndpointSettings> endpoints)
    {
        var labels = options.ExternalLabels.Select(pair => new Label(pair.Key, pair.Value)).ToArray();
        var settings = new DestinationSettings
        {
            Endpoints = endpoints,
            ExternalLabels = labels,
            TenantChoice = new TenantChoice(options.TenantLabel, options.TenantId),
            StreamsMax = options.MaxStreams,
            TenantsMax = options.MaxTenants,
            CardinalityGuard = options.CardinalityGuard,
        };
        if (endpoints.Count == 0) return settings;
        var queues = options.Endpoints.Select(endpoint => endpoint.Queue).ToArray();
        return settings with
        {
            CapacityBytes = queues.Min(queue => queue.Capacity.Bytes),
            BlockOnOverflow = queues.Any(queue => queue.BlockOnOverflow),
            Partitions = queues.Max(queue => queue.MinShards),
            DrainTimeout = queues.Max(queue => queue.DrainTimeout),
        };
    }
}
