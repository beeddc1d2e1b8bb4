using Weir.Protocol.Cluster;
using HostsExpired = Weir.Protocol.Cluster.ClusterDecision.Types.HostsExpired;
using KeptHost = Weir.Protocol.Cluster.ClusterDecision.Types.KeptHost;

namespace Weir.Routing.Cluster.Writers;

/// <summary>The rules by which the records of retired hosts are removed. If a record were simply deleted, an older one
/// from a journal or from another writer would take its place. So the removal is itself a decision, an expiry: all
/// records of a group of hosts up to some time are void, except for those that it lists. Pure.</summary>
/// <seealso href="docs/decisions/0060-fleet.md"/>
internal static class HostExpiry
{
    public static int GetGroup(string host) => Decisions.GetGroup($"host/{host}");

    public static string GetSubject(int group) => $"expired/{group}";

    /// <summary>Whether an expiry may remove the record. The record of a host that is or was permanent stays, because
    /// an expiry also voids records that the writer who made it never received, as after a long network partition. A
    /// revocation stays too, or the host could enrol again with its token file.</summary>
    public static bool IsRemovable(ClusterDecision record) =>
        record.Enrolled is { Lifetime: not HostLifetime.Permanent, WasPermanent: false };

    /// <param name="find">Returns the decision about a subject, or null.</param>
    public static bool IsVoid(ClusterDecision record, Func<string, ClusterDecision?> find)
    {
        if (!IsRemovable(record)) return false;
        var expiry = find(GetSubject(GetGroup(record.Enrolled.Id)));
        return expiry is not null && Covers(expiry.Expired, record.Enrolled.Id, record.AtMs);
    }

    /// <param name="records">All removable records of the group.</param>
    /// <param name="before">The group's expiry so far, or null.</param>
    /// <returns>Null if none of the records has expired.</returns>
    public static ClusterDecision? Create(
        int group, IEnumerable<ClusterDecision> records, Func<ClusterDecision, bool> isExpired, ClusterDecision? before)
    {
        var byExpiry = records.ToLookup(isExpired);
        if (!byExpiry.Contains(true)) return null;

        // Use the records' times, not the clock: a writer that was down for a year knows nothing about that year's
        // hosts.
        var untilMs = Math.Max(byExpiry[true].Max(record => record.AtMs), before?.Expired.UntilMs ?? 0);
        var kept = byExpiry[false].Where(record => record.AtMs <= untilMs)
            .Select(record => new KeptHost { Id = record.Enrolled.Id, AtMs = record.AtMs })
            .OrderBy(host => host.Id, StringComparer.Ordinal);
        return new ClusterDecision
        {
            AtMs = Math.Max(untilMs, (before?.AtMs ?? 0) + 1),
            Expired = new HostsExpired { Group = group, UntilMs = untilMs, Kept = { kept } },
        };
    }

    /// <summary>Combines two expiries of one group into one that covers every record which either covers.</summary>
    /// <returns>The winning expiry if it already covers all of them; otherwise a new decision that wins over
    /// both.</returns>
    public static ClusterDecision Combine(ClusterDecision one, ClusterDecision other)
    {
        var (winner, loser) = Decisions.Wins(one, other) ? (one, other) : (other, one);
        var (longer, shorter) = winner.Expired.UntilMs >= loser.Expired.UntilMs
            ? (winner.Expired, loser.Expired) : (loser.Expired, winner.Expired);
        var combined = new HostsExpired
        {
            Group = longer.Group, UntilMs = longer.UntilMs,
            Kept = { longer.Kept.Where(host => !Covers(shorter, host.Id, host.AtMs)) },
        };
        return combined.Equals(winner.Expired) ? winner : new() { AtMs = winner.AtMs + 1, Expired = combined };
    }

    private static bool Covers(HostsExpired expiry, string host, long atMs) =>
        atMs <= expiry.UntilMs && !expiry.Kept.Any(kept => kept.Id == host);
}
