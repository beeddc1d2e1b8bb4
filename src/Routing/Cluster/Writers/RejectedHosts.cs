using System.Collections.Concurrent;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Enrolled hosts that keep calling with an outdated certificate. They cannot report their growing backlog.
/// Thread-safe.</summary>
internal sealed class RejectedHosts(Decisions decisions, TimeProvider time)
{
    private const int NamesMax = 3;

    /// <summary>How long a host is reported after its last call. A host calls the writers in turn, about every 10
    /// s.</summary>
    private static readonly TimeSpan ShownFor = TimeSpan.FromMinutes(2);

    // The first and last rejected call, by host id. Only enrolled hosts are added, which bounds the size.
    private readonly ConcurrentDictionary<string, (DateTimeOffset First, DateTimeOffset Last)> _calls = new();

    public void Add(string id)
    {
        var now = time.GetUtcNow();
        if (FindName(id) is not null) _calls.AddOrUpdate(id, (now, now), (_, calls) => (calls.First, now));
    }

    public bool Contains(string id) =>
        _calls.TryGetValue(id, out var calls) && time.GetUtcNow() - calls.Last <= ShownFor;

    /// <summary>Removes a host that is accepted again.</summary>
    public void Remove(string id) => _calls.TryRemove(id, out _);

    /// <summary>Forgets the hosts that have stopped calling, are accepted again or are revoked.</summary>
    /// <returns>The fault for the remaining hosts; null if there are none.</returns>
    public Fault? Review(Func<string, bool> isLive)
    {
        foreach (var (id, (_, last)) in _calls)
            if (time.GetUtcNow() - last > ShownFor || isLive(id) || FindName(id) is null) _calls.TryRemove(id, out _);
        if (_calls.ToArray() is not [_, ..] all) return null;
        var names = all.Select(one => FindName(one.Key)).Order(StringComparer.Ordinal).Take(NamesMax);
        return FleetFaults.HostRejected.Create(string.Join(", ", names)).WithPositive("others", all.Length - NamesMax)
            with { Since = all.Min(one => one.Value.First) };
    }

    private string? FindName(string id) => decisions.Find($"host/{id}")?.Enrolled?.Name;
}
