using Weir.Routing.Configuration.Binding;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Fills the <see cref="TenantTable"/> of one endpoint from its blocks and its file. A tenant whose options
/// are unchanged keeps its clients.</summary>
/// <param name="endpoint">With the clients that have the endpoint's own credentials.</param>
internal sealed class EndpointTenants(
    EndpointSettings endpoint, Func<TenantOptions, (LazyClient<IPushClient>?, LazyClient<ILogQuery>?)> createClients)
{
    private Dictionary<string, (TenantOptions Options, string Origin, TenantEntry Entry)> _known = [];

    /// <summary>With clients that choose the credentials by tenant.</summary>
    public EndpointSettings Endpoint { get; } = AddTable(endpoint, new TenantTable());

    public EndpointTenantOptions Options { get; set; } = EndpointTenantOptions.None;

    public TenantOptions? FindOptions(string tenant) => _known.GetValueOrDefault(tenant).Options;

    /// <param name="file">Null if the endpoint has none.</param>
    public TenantRouting Update(TenantsFile? file)
    {
        var before = _known;
        _known = [];
        foreach (var tenant in Options.Entries) Add(tenant, "tenant block");
        foreach (var tenant in file?.Tenants ?? []) Add(tenant, Options.File);

        // Until the file is loaded, any tenant may be in it: none is skipped or sent with the endpoint's credentials.
        var problem = file is { Tenants: null } ? file.Problem : "";
        var others = (problem, Options.Others) switch
        {
            ("", OtherTenants.Send) => TenantRule.Send,
            ("", OtherTenants.Skip) => TenantRule.Skip,
            _ => TenantRule.Hold,
        };
        Endpoint.Tenants!.Replace(new(_known.ToDictionary(one => one.Key, one => one.Value.Entry), others, problem));
        var listed = _known.Keys.ToHashSet();
        if (listed.Contains(Endpoint.TenantId)) listed.Add("");
        return new TenantRouting(listed, others);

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

    private TenantEntry Create(TenantOptions tenant, string origin)
    {
        var (push, query) = createClients(tenant);
        return new TenantEntry(
            push, query, Endpoint.Lookup?.Fork(Endpoint.Lookup.Query), tenant.Limits?.ToLimits(),
            tenant.Credentials.IsEmpty ? "endpoint" : $"{origin}: {tenant.Credentials.Describe()}");
    }
}
