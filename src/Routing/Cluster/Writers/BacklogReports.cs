using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using HostRecord = Weir.Protocol.Cluster.ClusterDecision.Types.HostEnrolled;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Decides what the record of a running host says about its undelivered data. If the host dies together with
/// its writers, nothing else is known of that data.</summary>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal static class BacklogReports
{
    public static readonly TimeSpan StoreEvery = TimeSpan.FromSeconds(15);

    /// <summary>Backlog younger than this counts as in transit, not as overdue. A healthy fleet always has
    /// some.</summary>
    private const int TransitMsMax = 30_000;

    private const int KeepingUpMsMax = 5000;

    /// <summary>The smallest relative change of a backlog that is stored. Otherwise an outage would store every report
    /// of every host.</summary>
    private const double ChangeMin = 0.1;

    /// <returns>The whole backlog if some of it is overdue; otherwise 0.</returns>
    public static long SumOverdue(NodeState state) =>
        state.Lanes.Any(lane => lane.BacklogBytes > 0 && lane.OldestAgeMs > TransitMsMax) ? Sum(state.Lanes) : 0;

    /// <summary>Sums the backlog that a node leaves behind. After a goodbye, lanes that keep up are excluded, because
    /// the host still delivers them.</summary>
    public static long SumLeft(Member member) => Sum(member.State.Lanes
        .Where(lane => member.Condition != MemberCondition.Left || !LaneStates.IsHealthy(LaneStates.Parse(lane.State))
            || lane.OldestAgeMs > KeepingUpMsMax));

    private static long Sum(IEnumerable<Protocol.Cluster.LaneState> lanes) =>
        lanes.Sum(lane => Math.Clamp(lane.BacklogBytes, 0, long.MaxValue / MembershipLimits.StateBytesMax));

    /// <returns>The record with the host's latest report; null if it needs no update.</returns>
    public static ClusterDecision? Update(ClusterDecision? stored, Member host)
    {
        if (stored?.Enrolled is not { Status: HostStatus.Alive } before) return null;
        if (before.StartedAtMs != host.StartedAt.ToUnixTimeMilliseconds()) return null;

        var backlog = SumOverdue(host.State);
        var remainder = HostRemainders.Find(host.State, last: null);
        var isChanged = Differs(before.BacklogBytes, backlog)
            || Differs(before.Remainder?.DeadLetters ?? 0, remainder?.DeadLetters ?? 0)
            || Differs(before.Remainder?.LagSeconds ?? 0, remainder?.LagSeconds ?? 0);
        if (!isChanged) return null;

        var record = new HostRecord(before)
        {
            BacklogBytes = backlog, Remainder = remainder, LastSeenMs = host.LastSeen.ToUnixTimeMilliseconds(),
        };
        // Date the update only 1 ms after the stored record, so that a goodbye recorded by another writer wins.
        return new ClusterDecision { AtMs = stored.AtMs + 1, Enrolled = record };
    }

    /// <summary>Whether a decision differs from the stored one only in the fields that <see cref="Update"/>
    /// changes.</summary>
    public static bool IsUpdate(ClusterDecision decision, ClusterDecision? stored)
    {
        if (decision.Enrolled is not { Status: HostStatus.Alive } record || stored?.Enrolled is null) return false;
        return record.Equals(new HostRecord(stored.Enrolled)
        {
            BacklogBytes = record.BacklogBytes, Remainder = record.Remainder, LastSeenMs = record.LastSeenMs,
        });
    }

    private static bool Differs(long stored, long reported) => Math.Abs(reported - stored) > stored * ChangeMin;
}
