using System.Collections.Frozen;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The clients and limits of one tenant at one endpoint.</summary>
/// <param name="Push">Null: the tenant uses the endpoint's client.</param>
/// <param name="Query">Null: the tenant uses the endpoint's client.</param>
/// <param name="Lookup">Remembers whether this tenant's queries are denied; null if the endpoint has no
/// lookups.</param>
/// <param name="Limits">Null: the endpoint's limits apply.</param>
/// <param name="Credentials">Where the credentials are configured. Never their value.</param>
internal sealed record TenantEntry(
    LazyClient<IPushClient>? Push, LazyClient<ILogQuery>? Query, EndpointLookup? Lookup, TenantLimits? Limits,
    string Credentials);

/// <summary>The tenant entries of an endpoint at one moment.</summary>
/// <param name="Entries">By the id that the endpoint is sent.</param>
/// <param name="FileProblem">Why <c>tenants_file</c> has never been loaded; "" if it has, or there is none.</param>
internal sealed record TenantList(
    IReadOnlyDictionary<string, TenantEntry> Entries, TenantRule Others, string FileProblem)
{
    /// <summary>Begins the error of a lane that waits for a tenant entry.</summary>
    public const string NoEntry = "no tenant entry";

    /// <summary>Tenants whose credentials in <c>tenants_file</c> cannot be used, each with the place and the fix.
    /// </summary>
    public IReadOnlyDictionary<string, string> Held { get; init; } = FrozenDictionary<string, string>.Empty;

    public TenantRule GetRule(string tenant) =>
        Entries.ContainsKey(tenant) ? TenantRule.Send : Held.ContainsKey(tenant) ? TenantRule.Hold : Others;

    /// <param name="tenant">Its rule is not <see cref="TenantRule.Send"/>.</param>
    /// <returns>The cause and, after a semicolon, the remedy.</returns>
    public string DescribeHold(string tenant, string laneId)
    {
        if (FileProblem.Length > 0) return $"{NoEntry} is loaded from tenants_file; fix the file: {FileProblem}";
        if (Held.TryGetValue(tenant, out var mistake)) return $"{NoEntry} for \"{tenant}\" can be used: {mistake}";
        var others = $"run `weir lanes move {laneId} ENDPOINT` or `weir lanes discard {laneId} --force`";
        return tenant.Length == 0
            ? $"{NoEntry} for data without a tenant; give the endpoint a tenant_id that has an entry, or {others}"
            : $"{NoEntry} for \"{tenant}\"; add it to the endpoint as a tenant block or in tenants_file, or if it "
                + $"does not belong there, set other_tenants = \"skip\" and {others}";
    }
}

/// <summary>Holds the current <see cref="TenantList"/> of an endpoint. The list is replaced while the endpoint's
/// writers keep running. Thread-safe.</summary>
internal sealed class TenantTable
{
    private TenantList _current = new(new Dictionary<string, TenantEntry>(), TenantRule.Hold, "");

    public TenantList Current => Volatile.Read(ref _current);

    public TenantEntry? Find(string tenant) => Current.Entries.GetValueOrDefault(tenant);

    /// <summary>Closes the clients of removed and replaced entries. Requests under way finish first.</summary>
    public void Replace(TenantList next)
    {
        foreach (var (tenant, entry) in Interlocked.Exchange(ref _current, next).Entries)
        {
            if (ReferenceEquals(entry, next.Entries.GetValueOrDefault(tenant))) continue;
            entry.Push?.Retire();
            entry.Query?.Retire();
        }
    }

    public void Clear() => Replace(new TenantList(new Dictionary<string, TenantEntry>(), TenantRule.Hold, ""));
}
