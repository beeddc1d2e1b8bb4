using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Tracks the hosts that cannot join, because a token of this cluster is no longer accepted. They collect
/// lines on their disks, and the writers would otherwise not know of them. Thread-safe.</summary>
internal sealed class RefusedJoins
{
    /// <summary>The maximum number of tracked hosts. Further ones are only counted in the metrics.</summary>
    public const int HostsMax = 10_000;

    private const int NamesMax = 3;

    /// <summary>How long a host is reported after its last attempt. A running host retries at least every 15
    /// s.</summary>
    private static readonly TimeSpan ShownFor = TimeSpan.FromMinutes(10);

    /// <summary>The tolerance when an enrolment's time is compared with a refusal's, because another writer may have
    /// dated it.</summary>
    private static readonly TimeSpan ClockDifferenceMax = TimeSpan.FromMinutes(1);

    private readonly TokenRegistry _tokens;
    private readonly TimeProvider _time;

    /// <summary>The refused attempts by host name, not by id, because each run of <c>weir cluster join</c> has a new
    /// key.</summary>
    private readonly Dictionary<string, Attempts> _byName = new(StringComparer.Ordinal);

    public RefusedJoins(Decisions decisions, TokenRegistry tokens, TimeProvider time)
    {
        _tokens = tokens;
        _time = time;
        decisions.Changed += NoteEnrolment;
    }

    /// <param name="tokenId">The id of the token's record.</param>
    /// <param name="token">A token with a valid signature.</param>
    public void Add(string name, string tokenId, TokenContent token)
    {
        var now = _time.GetUtcNow();
        lock (_byName)
        {
            var before = _byName.GetValueOrDefault(name);
            if (before is null && _byName.Count >= HostsMax) return;
            _byName[name] = new Attempts(name, tokenId, token, before?.First ?? now, now);
        }
    }

    /// <summary>Forgets the hosts that have stopped trying.</summary>
    /// <returns>The fault for the remaining hosts, and a separate note for those with a revoked token. Each is null if
    /// there are no such hosts.</returns>
    public (Fault? Refused, Fault? Revoked) Review()
    {
        var now = _time.GetUtcNow();
        List<Attempts> all;
        lock (_byName)
        {
            foreach (var (name, attempts) in _byName)
                if (now - attempts.Last >= ShownFor) _byName.Remove(name);
            all = [.. _byName.Values];
        }

        var byRevocation = all.ToLookup(attempts => _tokens.Find(attempts.TokenId)?.IsRevoked == true);
        return (
            Describe(FleetFaults.JoinRefused, [.. byRevocation[false]]),
            Describe(FleetFaults.JoinRevoked, [.. byRevocation[true]]));
    }

    private Fault? Describe(FaultKind kind, List<Attempts> hosts)
    {
        if (hosts.Count == 0) return null;
        var earliest = hosts.MinBy(host => host.First)!;
        var record = _tokens.Find(earliest.TokenId);
        var names = hosts.Select(host => host.Name).Order(StringComparer.Ordinal).Take(NamesMax);
        var arguments = TokenRegistry.DescribeArguments(new TokenRecord { Tenants = { earliest.Token.Tenants } })
            + (earliest.Token.Lifetime == HostLifetime.Ephemeral ? " --ephemeral" : "");
        var fault = kind.Create(string.Join(", ", names)).WithPositive("others", hosts.Count - NamesMax)
            .With("token", earliest.Token.Id.Length > 0 ? record?.Name : null).With("is_unknown", record is null)
            .With("arguments", arguments);
        return fault with { Since = earliest.First };
    }

    private void NoteEnrolment(ClusterDecision decision)
    {
        if (decision.Enrolled is not { } host) return;
        var joinedAtMs = host.JoinedAtMs > 0 ? host.JoinedAtMs : decision.AtMs;
        lock (_byName)
        {
            // Compare the times, because the decision may be about an earlier host with the same name.
            if (_byName.TryGetValue(host.Name, out var attempts)
                && joinedAtMs >= (attempts.Last - ClockDifferenceMax).ToUnixTimeMilliseconds())
                _byName.Remove(host.Name);
        }
    }

    private sealed record Attempts(
        string Name, string TokenId, TokenContent Token, DateTimeOffset First, DateTimeOffset Last);
}
