using System.Collections.Frozen;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>How an endpoint treats the data of a tenant.</summary>
internal enum TenantRule : byte
{
    Send,

    /// <summary>The data waits in the spool, and is reported.</summary>
    Hold,

    /// <summary>The data is not meant for this endpoint.</summary>
    Skip,
}

/// <summary>The tenants that an endpoint accepts.</summary>
/// <param name="Listed">Tenants with an entry, as lanes name them: it includes "" if the endpoint's own
/// <c>tenant_id</c> has an entry.</param>
/// <param name="Others">The rule for all other tenants.</param>
internal sealed record TenantRouting(IReadOnlySet<string> Listed, TenantRule Others)
{
    public static TenantRouting SendAll { get; } = new(new HashSet<string>(), TenantRule.Send);

    /// <summary>The tenants whose entry cannot be used. It includes "" if the endpoint's own <c>tenant_id</c> is one of
    /// them.</summary>
    public IReadOnlySet<string> Held { get; init; } = FrozenSet<string>.Empty;

    public TenantRule GetRule(string tenant) =>
        Held.Contains(tenant) ? TenantRule.Hold : Listed.Contains(tenant) ? TenantRule.Send : Others;
}
