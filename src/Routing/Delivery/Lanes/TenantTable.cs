using System.Collections.Frozen;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The clients and limits of one tenant at one endpoint.</summary>
/// <param name="Push">The tenant's push client; null if it uses the endpoint's.</param>
/// <param name="Query">The tenant's query client; null if it uses the endpoint's.</param>
/// <param name="Lookup">Remembers whether this tenant's queries are denied; null if the endpoint has no
/// lookups.</param>
/// <param name="Limits">The tenant's limits; null if the endpoint's limits apply.</param>
/// <param name="Credentials">Where the credentials are configured. Never their value.</param>
internal sealed record TenantEntry(
    LazyClient<IPushClient>? Push, LazyClient<ILogQuery>? Query, EndpointLookup? Lookup, TenantLimits? Limits,
    string Credentials);

/// <summary>The tenant entries of an endpoint at one moment.</summary>
/// <param name="Entries">The entries by the tenant id that is sent to the endpoint.</param>
/// <param name="FileProblem">Why <c>tenants_file</c> has never been loaded; "" if it has, or there is none.</param>
internal sealed record TenantList(
    IReadOnlyDictionary<string, TenantEntry> Entries, TenantRule Others, string FileProblem)
{
    /// <summary>Tenants whose credentials in <c>tenants_file</c> cannot be used, each with the place and the fix.
    /// </summary>
    public IReadOnlyDictionary<string, string> Held { get; init; } = FrozenDictionary<string, string>.Empty;

    public TenantRule GetRule(string tenant) =>
        Entries.ContainsKey(tenant) ? TenantRule.Send : Held.ContainsKey(tenant) ? TenantRule.Hold : Others;

    /// <param name="tenant">A tenant whose rule is not <see cref="TenantRule.Send"/>.</param>
    public Fault GetHold(string tenant)
    {
        var error = FileProblem.Length > 0 ? FileProblem : Held.GetValueOrDefault(tenant);
        return error is null ? CreateHold(tenant).With(LaneFaults.IsSkipped, Others == TenantRule.Skip)
            : LaneFaults.TenantUnusable.Create().With("tenant", tenant).With("error", error);
    }

    public static Fault CreateHold(string tenant) =>
        LaneFaults.TenantHeld.Create().With("tenant", tenant).With("no_tenant", tenant.Length == 0);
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
