using Weir.Routing.Configuration.Binding;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Fills the <see cref="TenantTable"/> of one endpoint from its blocks and its file. A tenant whose options
/// are unchanged keeps its clients.</summary>
/// <param name="endpoint">The endpoint's settings, whose clients use the endpoint's own credentials.</param>
internal sealed class EndpointTenants(
    EndpointSettings endpoint, Func<TenantOptions, (LazyClient<IPushClient>?, LazyClient<ILogQuery>?)> createClients)
{
    private Dictionary<string, (TenantOptions Options, string Origin, TenantEntry Entry)> _known = [];

    /// <summary>The endpoint's settings, with clients that choose the credentials by tenant.</summary>
    public EndpointSettings Endpoint { get; } = AddTable(endpoint, new TenantTable());

    public EndpointTenantOptions Options { get; set; } = EndpointTenantOptions.None;

    public TenantOptions? FindOptions(string tenant) => _known.GetValueOrDefault(tenant).Options;

    /// <param name="file">The endpoint's <c>tenants_file</c>; null if it has none.</param>
    public TenantRouting Update(TenantsFile? file)
    {
        var before = _known;
        _known = [];
        foreach (var tenant in Options.Entries) Add(tenant, "tenant block");
        var held = new Dictionary<string, string>();
        foreach (var tenant in file?.Tenants ?? [])
        {
            if (!file!.Mistakes.Held.TryGetValue(tenant.Id, out var mistake)) Add(tenant, Options.File);
            else if (!_known.ContainsKey(tenant.Id)) held[tenant.Id] = $"{Options.File}: {mistake}";
        }

        // Until the file is loaded, any tenant may be in it: none is skipped or sent with the endpoint's credentials.
        var problem = file is { Tenants: null } ? file.Problem : "";
        var others = (problem, Options.Others) switch
        {
            ("", OtherTenants.Send) => TenantRule.Send,
            ("", OtherTenants.Skip) => TenantRule.Skip,
            _ => TenantRule.Hold,
        };
        var entries = _known.ToDictionary(one => one.Key, one => one.Value.Entry);
        Endpoint.Tenants!.Replace(new(entries, others, problem) { Held = held });
        // Hosts learn only the listed tenants and the rule for all others. If that rule is to skip, list the held
        // tenants too, so that hosts do not skip their data.
        var listed = ToLaneTenants(others == TenantRule.Skip ? _known.Keys.Concat(held.Keys) : _known.Keys);
        return new TenantRouting(listed, others) { Held = ToLaneTenants(held.Keys) };

        void Add(TenantOptions tenant, string origin) => _known.TryAdd(tenant.Id,
            before.TryGetValue(tenant.Id, out var known) && known.Origin == origin
                && OptionEquality.AreEqual(known.Options, tenant) ? known : (tenant, origin, Create(tenant, origin)));
    }

    private static EndpointSettings AddTable(EndpointSettings plain, TenantTable table) => plain with
    {
        Tenants = table,
        Client = new TenantPushClient(table, plain.Client),
        Lookup = plain.Lookup?.Fork(new TenantQueryClient(table, plain.Lookup.Query)),
    };

    /// <summary>Adds "" for data without a tenant, if the endpoint's own <c>tenant_id</c> is among the ids.</summary>
    private HashSet<string> ToLaneTenants(IEnumerable<string> ids)
    {
        var tenants = ids.ToHashSet();
        if (tenants.Contains(Endpoint.TenantId)) tenants.Add("");
        return tenants;
    }

    private TenantEntry Create(TenantOptions tenant, string origin)
    {
        var (push, query) = createClients(tenant);
        return new TenantEntry(
            push, query, Endpoint.Lookup?.Fork(Endpoint.Lookup.Query), tenant.Limits?.ToLimits(),
            tenant.Credentials.IsEmpty ? "endpoint" : $"{origin}: {tenant.Credentials.Describe()}");
    }
}
