using Weir.Protocol.Batches;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>How a destination chooses the tenant of an entry that has none of its own.</summary>
/// <param name="Label">The component's <c>tenant_label</c>; "" for none.</param>
/// <param name="Id">The component's <c>tenant_id</c>; "" leaves the choice to each endpoint.</param>
internal sealed record TenantChoice(string Label, string Id)
{
    /// <summary>Stands in for tenants that are so far beyond <c>max_tenants</c> that they cannot have dead letters of
    /// their own. No header can carry this id, so its entries become dead letters too.</summary>
    public const string Overflow = "«max_tenants»";

    public static TenantChoice None { get; } = new("", "");

    /// <summary>Whether an HTTP header can carry the id.</summary>
    public static bool IsSendable(string tenant) => !tenant.AsSpan().ContainsAnyExceptInRange(' ', '~');

    public string Choose(LabelSet labels) =>
        Label.Length > 0 && labels.TryGet(Label, out var tenant) && tenant.Length > 0 ? tenant : Id;
}
