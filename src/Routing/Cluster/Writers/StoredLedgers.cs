using System.Collections.Concurrent;
using Google.Protobuf;
using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Indexes the host records that hold ledger totals, and limits their number. Any thread.</summary>
internal sealed class StoredLedgers
{
    /// <summary>With at most 1 KiB each, totals add at most 10 MiB to the decisions that writers replicate.</summary>
    public const int HostsMax = 10_000;

    private readonly Decisions _decisions;
    private readonly ConcurrentDictionary<string, ClusterDecision> _bySubject = new(StringComparer.Ordinal);

    /// <param name="decisions">Still empty.</param>
    public StoredLedgers(Decisions decisions)
    {
        _decisions = decisions;
        decisions.Expired += record => _bySubject.TryRemove(Decisions.SubjectOf(record), out _);
        decisions.Changed += decision =>
        {
            var subject = Decisions.SubjectOf(decision);
            // Events of two threads can arrive in either order.
            lock (_bySubject)
            {
                if (decisions.Find(subject) is { } current && !GetLedger(current).IsEmpty)
                    _bySubject[subject] = current;
                else _bySubject.TryRemove(subject, out _);
            }
        };
    }

    public IEnumerable<ClusterDecision> LatestFirst => _bySubject.Values.OrderByDescending(GetDepartureMs);

    public static ByteString GetLedger(ClusterDecision? record) =>
        record?.Enrolled?.Ledger ?? record?.Revoked?.Ledger ?? ByteString.Empty;

    public static long GetDepartureMs(ClusterDecision record) => record.Enrolled?.LastSeenMs ?? record.AtMs;

    /// <summary>Removes the totals of the earliest departures beyond the limit.</summary>
    public void Trim()
    {
        if (_bySubject.Count <= HostsMax) return;
        foreach (var record in LatestFirst.Skip(HostsMax))
        {
            // One millisecond later: all writers make the same decision, and it loses against a newer one.
            var trimmed = new ClusterDecision(record) { AtMs = record.AtMs + 1 };
            if (trimmed.Enrolled is { } enrolled) enrolled.Ledger = ByteString.Empty;
            else trimmed.Revoked.Ledger = ByteString.Empty;
            _decisions.Merge(trimmed);
        }
    }
}
