namespace Weir.Routing.Delivery.Routes;

/// <summary>The <c>match</c> and <c>unmatched</c> of one endpoint. The default value selects every stream.</summary>
/// <param name="Match">A label selector; null if the endpoint has none.</param>
/// <param name="IsUnmatched">Whether the endpoint gets the streams that no <c>match</c> of its destination
/// selects.</param>
internal readonly record struct RouteRule(string? Match, bool IsUnmatched)
{
    /// <summary>Whether the rule can exclude a stream.</summary>
    public bool IsSelective => Match is not null || IsUnmatched;

    /// <summary>The rule as it is shown to users: the selector, <c>unmatched</c>, or "".</summary>
    public override string ToString() => Match ?? (IsUnmatched ? "unmatched" : "");
}
