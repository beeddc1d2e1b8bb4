using System.Collections.Concurrent;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Ledger;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Indexes the host records that hold ledger totals, and limits their number, size and age.
/// Thread-safe.</summary>
internal sealed class StoredLedgers
{
    /// <summary>The maximum number of hosts whose ledger summaries are kept. At 1 KiB each, they add 10 MiB to the
    /// replicated decisions.</summary>
    public const int HostsMax = 10_000;

    /// <summary>The maximum size of all hosts' ledger totals by tenant. A gossip message carries up to a quarter of the
    /// decisions, and is limited to 16 MiB.</summary>
    public const int TenantBytesMax = 16 << 20;

    /// <summary>Totals are kept for as long as a ledger query can reach back to them.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromDays(LedgerSummary.DaysMax + 1);

    private readonly Decisions _decisions;
    private readonly ConcurrentDictionary<string, ClusterDecision> _bySubject = new(StringComparer.Ordinal);

    /// <param name="decisions">Must still be empty.</param>
    public StoredLedgers(Decisions decisions)
    {
        _decisions = decisions;
        decisions.Expired += record => _bySubject.TryRemove(Decisions.SubjectOf(record), out _);
        decisions.Changed += decision =>
        {
            var subject = Decisions.SubjectOf(decision);
            // Read the current decision under the lock, because the events of two threads can arrive in either order.
            lock (_bySubject)
            {
                var current = decisions.Find(subject);
                var hasTotals = !GetLedger(current).IsEmpty || !GetTenantLedger(current).IsEmpty;
                if (hasTotals) _bySubject[subject] = current!;
                else _bySubject.TryRemove(subject, out _);
            }
        };
    }

    public IEnumerable<ClusterDecision> LatestFirst => _bySubject.Values.OrderByDescending(GetDepartureMs);

    public static ByteString GetLedger(ClusterDecision? record) =>
        record?.Enrolled?.Ledger ?? record?.Revoked?.Ledger ?? ByteString.Empty;

    public static ByteString GetTenantLedger(ClusterDecision? record)
    {
        if (record?.Enrolled is not { } host) return record?.Revoked?.TenantLedger ?? ByteString.Empty;
        var isOfLastRun = host.Status != HostStatus.Alive && host.TenantLedgerRunMs == host.StartedAtMs;
        return isOfLastRun ? host.TenantLedger : ByteString.Empty;
    }

    /// <returns>The small summary if it covers the query; otherwise the totals by tenant, or the summary if the record
    /// has none. Null if it has neither.</returns>
    public static LedgerSummary? Decode(ClusterDecision record, DateTimeOffset since, bool needsTenants)
    {
        var summary = LedgerSummary.Decode(GetLedger(record));
        if (!needsTenants && summary?.Since <= since) return summary;
        return LedgerSummary.DecodeByTenant(GetTenantLedger(record)) ?? summary;
    }

    /// <param name="record">An enrolment or a revocation.</param>
    /// <returns>0 if the host has never reported.</returns>
    public static long GetDepartureMs(ClusterDecision record)
    {
        if (record.Enrolled is not { } host)
            return record.Revoked.HasLastSeenMs ? record.Revoked.LastSeenMs : record.AtMs;
        return host.Status == HostStatus.Alive ? Math.Max(host.LastSeenMs, host.GoneByMs) : host.LastSeenMs;
    }

    /// <summary>Whether the host may have committed data since that time. It allows an extra hour, because a stopping
    /// host still commits after it was last seen.</summary>
    public static bool HasRunSince(ClusterDecision record, DateTimeOffset since) =>
        GetDepartureMs(record) >= since.ToUnixTimeMilliseconds() - TimeSpan.MillisecondsPerHour;

    /// <summary>Removes the totals of the earliest departures beyond the limits.</summary>
    public void Trim()
    {
        if (_bySubject.Count > HostsMax)
            foreach (var record in LatestFirst.Skip(HostsMax)) Remove(record, keepsSummary: false);
        if (_bySubject.Sum(entry => (long)GetTenantLedger(entry.Value).Length) <= TenantBytesMax) return;

        long bytes = 0;
        foreach (var record in LatestFirst.Where(record => !GetTenantLedger(record).IsEmpty))
        {
            bytes += GetTenantLedger(record).Length;
            if (bytes > TenantBytesMax) Remove(record, keepsSummary: true);
        }
    }

    public void RemoveOld(DateTimeOffset now)
    {
        foreach (var record in _bySubject.Values.Where(record => !HasRunSince(record, now - KeptFor)))
            Remove(record, keepsSummary: false);
    }

    private void Remove(ClusterDecision record, bool keepsSummary)
    {
        // Date the change 1 ms after the record, so that all writers make the same decision and a newer one wins.
        var trimmed = new ClusterDecision(record) { AtMs = record.AtMs + 1 };
        var summary = keepsSummary ? GetLedger(record) : ByteString.Empty;
        if (trimmed.Enrolled is { } enrolled)
        {
            enrolled.Ledger = summary;
            enrolled.TenantLedger = ByteString.Empty;
        }
        else
        {
            trimmed.Revoked.Ledger = summary;
            trimmed.Revoked.TenantLedger = ByteString.Empty;
        }

        _decisions.Merge(trimmed);
    }
}
