namespace Weir.Node.Deliver.Store.Search;

/// <summary>How far back the store has the lines of a small service, which the <see cref="StoreReserve"/> keeps after
/// other lines of that age were evicted.</summary>
/// <param name="Tenant">The tenant; "" for none.</param>
/// <param name="From">The time of the service's oldest line in the reserve, in ns since the epoch.</param>
/// <param name="IsPartial">Some of the service's streams may have no lines in the reserve.</param>
internal sealed record ServiceReach(string Tenant, string Service, long From, bool IsPartial);

/// <summary>How far back a full store reaches for the streams of a search.</summary>
/// <param name="From">How far back the store reaches for services that are not listed, in ns since the epoch.</param>
/// <param name="Services">The services that reach further back, ordered by name.</param>
internal sealed record StoreHistory(long From, IReadOnlyList<ServiceReach> Services)
{
    public const int ServicesMax = 200;

    private const int NamedMax = 5;

    /// <summary>Whether the store has free space despite deleted lines: its limit was raised afterwards, or the disk
    /// was full.</summary>
    public bool HasRoom { get; init; }

    /// <summary>Validates a history received from another node.</summary>
    public bool IsValid() => Services is { Count: <= ServicesMax } && Services.All(one => one?.Service is not null);

    /// <summary>Returns the time from which the store has all lines of a service.</summary>
    public long GetCompleteFrom(string tenant, string service) =>
        Services.FirstOrDefault(one => one.Tenant == tenant && one.Service == service && !one.IsPartial)?.From ?? From;

    public string Describe(string node)
    {
        var reason = HasRoom ? "has deleted older lines" : "is full";
        var text = $"The store of {node} {reason}, and reaches back to {SearchProgress.Format(From)}";
        if (Services.Count == 0) return text + ".";
        var named = Services.Take(NamedMax).Select(one =>
            $"{(one.IsPartial ? "some streams of " : "")}{one.Service} to {SearchProgress.Format(one.From)}");
        var more = Services.Count > NamedMax ? ", and others: filter by a service to see its time" : "";
        return $"{text}. Small services reach further: {string.Join(", ", named)}{more}.";
    }
}
