namespace Weir.Node.Store.Search;

/// <summary>How far back the reserved lines of a small service reach.</summary>
/// <param name="Tenant">"" for none.</param>
/// <param name="From">ns since the epoch.</param>
/// <param name="IsPartial">Some of its streams have no reserved lines.</param>
internal sealed record ServiceHistory(string Tenant, string Service, long From, bool IsPartial);

/// <summary>How far back a full store reaches for the streams of a search.</summary>
/// <param name="From">For services that are not listed, ns since the epoch.</param>
/// <param name="Services">Those that reach further back, by name.</param>
internal sealed record StoreHistory(long From, IReadOnlyList<ServiceHistory> Services)
{
    public const int ServicesMax = 200;

    private const int NamedMax = 5;

    /// <summary>A limit was raised after the lines had been deleted, or the disk was full.</summary>
    public bool HasRoom { get; init; }

    /// <summary>Another node may have sent anything.</summary>
    public bool IsValid() => Services is { Count: <= ServicesMax } && Services.All(one => one?.Service is not null);

    /// <summary>From when the store has all lines of a service.</summary>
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
