using Weir.Routing.Configuration.Binding;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>How an endpoint treats tenants that have no entry.</summary>
public enum OtherTenants : byte
{
    Send,
    Hold,
    Skip,
}

/// <summary>The tenants of an endpoint.</summary>
public sealed record EndpointTenantOptions : IValidated
{
    /// <summary>A tenant of this endpoint, with its credentials and limits.</summary>
    [Block("tenant")]
    public IReadOnlyList<TenantOptions> Entries { get; init; } = [];

    /// <summary>YAML file with a list <c>tenants</c>, whose items have the fields of a <c>tenant</c> block. It is
    /// reloaded when it changes. A block overrides an item with the same id.</summary>
    [Argument("tenants_file")]
    public string File { get; init; } = "";

    /// <summary>Rule for tenants without an entry: <c>send</c> with the endpoint's credentials, <c>hold</c> in the
    /// spool, or <c>skip</c> this endpoint. The default is <c>hold</c> with tenant entries, else <c>send</c>.</summary>
    [Argument("other_tenants")]
    public OtherTenants? Others { get; init; }

    internal static EndpointTenantOptions None { get; } = new();

    internal bool HasEntries => Entries.Count > 0 || File.Length > 0;

    /// <summary>Whether data of a tenant without an entry is sent.</summary>
    internal bool SendsOthers => Others is { } rule ? rule == OtherTenants.Send : !HasEntries;

    /// <summary>Whether the endpoint treats tenants differently, or sends none of them.</summary>
    internal bool IsSelective => HasEntries || Others is OtherTenants.Hold or OtherTenants.Skip;

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (TenantOptions.FindDuplicate(Entries) is { } id)
            problems.Add("tenant", $"two blocks have the id \"{id}\"", "remove one of them");
    }
}

/// <summary><c>tenant</c> sets the credentials and limits of one tenant. If it sets authentication, headers or
/// <c>tls_config</c>, it inherits no authentication, headers or client certificate from the endpoint.</summary>
public sealed record TenantOptions : IValidated
{
    /// <summary>The tenant, as sent in <c>X-Scope-OrgID</c>.</summary>
    [Argument("id", Required = true)]
    public string Id { get; init; } = "";

    /// <summary>Authentication, headers and client certificate.</summary>
    [Inline]
    public TenantCredentialOptions Credentials { get; init; } = new();

    /// <summary>Replaces the endpoint's <c>tenant_limits</c> for this tenant.</summary>
    [Block("tenant_limits")]
    public TenantLimitOptions? Limits { get; init; }

    /// <summary>Credentials for this tenant's queries to Loki, if they differ from those for pushes.</summary>
    [Block("reconcile")]
    public TenantCredentialOptions? Reconcile { get; init; }

    /// <summary>The credentials for queries; null: the endpoint's.</summary>
    internal TenantCredentialOptions? QueryCredentials =>
        Reconcile is { IsEmpty: false } own ? own with { Tls = own.Tls ?? Credentials.Tls }
        : Credentials.IsEmpty ? null : Credentials;

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Id.Length == 0) problems.Add("id", "must not be empty");
        CheckId("id", Id, problems);
    }

    internal static void CheckId(string argument, string id, OptionProblems problems)
    {
        if (!TenantChoice.IsSendable(id) || id != id.Trim())
            problems.Add(argument, "must be printable ASCII, without leading or trailing spaces");
    }

    internal static string? FindDuplicate(IEnumerable<TenantOptions> tenants) =>
        tenants.Where(tenant => tenant.Id.Length > 0).CountBy(tenant => tenant.Id)
            .FirstOrDefault(id => id.Value > 1).Key;
}
