using Weir.Routing.Configuration.Binding;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Finds settings of a destination that have no effect in a node's role. Hosts label, filter and batch their
/// data; writers push it unchanged.</summary>
internal static class RoleWarnings
{
    /// <summary>The most settings that one warning names, because the fleet truncates a health message at 300
    /// characters.</summary>
    private const int NamesMax = 4;

    /// <summary>The push URL of the node's own store, which is the endpoint of the packaged configuration.</summary>
    private const string OwnStoreUrl = "http://127.0.0.1:12345/loki/api/v1/push";

    /// <summary>Settings that label data where it is collected. They cause a warning on a writer even if it collects
    /// data of its own, because a relabel component can replace them for that data.</summary>
    private static readonly string[] Labeling =
        ["external_labels", "tenant_label", "tenant_id", "write_relabel_config"];

    /// <summary>Settings of an endpoint that are applied where data is collected.</summary>
    private static readonly string[] Collecting =
    [
        "write_relabel_config", "send_exemplars", "send_native_histograms", "metadata_config", "batch_wait",
        "batch_send_deadline", "capacity", "min_shards", "block_on_overflow",
    ];

    /// <summary>Settings of an endpoint that both roles apply.</summary>
    private static readonly string[] Shared =
        ["batch_size", "max_samples_per_send", "sample_age_limit", "drain_timeout"];

    /// <param name="options">The options of any component.</param>
    /// <param name="writers">The endpoints that the writers have for the component.</param>
    /// <returns>The warnings, most urgent first; empty if all settings have an effect.</returns>
    public static IEnumerable<Fault> ListOnHost(object options, IReadOnlyList<EndpointRoute> writers)
    {
        // Warn that a host ignores the client block, unless the block forwards a header or user name of received
        // requests (from_context or from_attribute). The host then needs the block to know which value to keep.
        if (options is IOtlpExporterOptions { ClientOptions: { Passed: null } })
            yield return DestinationFaults.ClientIgnored.Create();

        var endpoints = GetEndpoints(options);
        var tenant = endpoints.Select(one => one.TenantId)
            .FirstOrDefault(id => id.Length > 0 && !writers.Any(route => route.IsDefaultTenant(id)));
        if (tenant is not null && !ListChanged(options).Contains("tenant_id"))
            yield return DestinationFaults.TenantIgnored.Create(tenant);

        var changed = endpoints.SelectMany(ListChanged).ToList();
        var ignored = changed.Except(Collecting).Except(Shared).ToList();
        // Do not report url and name if the endpoint block is needed for other settings: it is invalid without a url.
        var isNeeded = changed.Except(ignored).Any();
        if (isNeeded || options is WriteOptions { Endpoints: [{ Url: OwnStoreUrl }] })
            ignored.RemoveAll(name => name is "url" or "name");
        if (ignored.Count == 0) yield break;
        var fault = DestinationFaults.IgnoredOnHost.Create(Join(ignored))
            .With(isNeeded ? "is_needed" : "is_unneeded", true);

        // It is only a note if the writers have the same endpoints, because the data then goes where the file says.
        var areShared = endpoints.All(endpoint =>
            writers.Any(route => route.Predecessors.Contains(EndpointName.Of(endpoint))));
        yield return areShared ? fault.With("is_shared", true) with { Level = FaultLevel.Note } : fault;
    }

    /// <param name="collects">Whether the writer collects data of its own for this destination, so that its limits have
    /// an effect.</param>
    /// <returns>Null if all settings have an effect.</returns>
    public static Fault? FindOnWriter(object options, bool collects)
    {
        var endpoints = GetEndpoints(options);
        if (endpoints.Count == 0) return null;
        var ignored = ListChanged(options).Where(name => name is not ("endpoint" or "wal"))
            .Concat(endpoints.SelectMany(ListChanged).Intersect(Collecting))
            .Where(name => !collects || Labeling.Contains(name)).ToList();
        return ignored.Count == 0 ? null
            : DestinationFaults.IgnoredOnWriter.Create(Join(ignored)).With("collects", collects);
    }

    private static IReadOnlyList<IEndpointOptions> GetEndpoints(object options) => options switch
    {
        WriteOptions write => write.Endpoints,
        RemoteWriteOptions write => write.Endpoints,
        _ => [],
    };

    /// <summary>Names the settings that differ from their defaults, including those inside
    /// <c>queue_config</c>.</summary>
    private static IEnumerable<string> ListChanged(object options)
    {
        var schema = RecordSchema.Of(options.GetType());
        var defaults = schema.Create();
        return schema.Slots.Where(slot => !OptionEquality.AreEqual(slot.Get(options), slot.Get(defaults)))
            .SelectMany(slot => slot.Name == "queue_config" ? ListChanged(slot.Get(options)!) : [slot.Name])
            // Prometheus' queue sizes have no effect in any role.
            .Where(name => options is not RemoteWriteQueueOptions || name is not ("capacity" or "max_shards"));
    }

    private static string Join(List<string> names) => string.Join(", ", names.Take(NamesMax))
        + (names.Count > NamesMax ? $" and {names.Count - NamesMax} more" : "");
}
