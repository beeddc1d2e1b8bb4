using Weir.Protocol.Fragments;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Finds lanes that do not deliver, or whose endpoint refuses entries.</summary>
internal sealed class LaneProblems : IProblemKind
{
    /// <summary>The minimum cardinality budget that is suggested per host. A lower one would also demote ordinary
    /// labels, such as the level.</summary>
    private const int HostBudgetMin = 10;

    /// <summary>A retrying lane becomes an error when its lag reaches this age. Shorter failures are normal when an
    /// endpoint restarts.</summary>
    private static readonly TimeSpan RetriesMax = TimeSpan.FromMinutes(1);

    public IEnumerable<Problem> Find(ClusterFacts facts) =>
        Troubled(facts).Select(parts => StormAdvice.AddTo(Find(facts, parts), facts, parts));

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found)
    {
        var lanes = Troubled(facts).SelectMany(parts => parts).ToList();
        // A lane that only has rejected entries is still delivering its backlog.
        var late = lanes.Where(IsLate).ToList();
        if (late.Count == 0)
        {
            var isPartial = lanes.Exists(lane => lane.Fault?["is_partial"].Length > 0);
            return $"endpoints rejected {(isPartial ? "some of " : "")}"
                + $"{Amount.Of(lanes.Sum(lane => lane.RefusedLately), "entry", "entries")} in the last 5 minutes";
        }

        return LaneHeadline.Create(facts, late, found);
    }

    /// <summary>Groups the troubled lanes by id, because a lane may have parts on several nodes and in several
    /// shards.</summary>
    private static IEnumerable<LaneView[]> Troubled(ClusterFacts facts) => facts.Lanes
        .Where(lane => IsTroubled(facts, lane)).GroupBy(lane => lane.Id).Select(group => group.ToArray());

    private static bool IsTroubled(ClusterFacts facts, LaneView lane)
    {
        // A broker outage is reported as its own problem, not for each lane.
        if (lane.Endpoint == LaneKey.Broker && facts.HasBrokerTrouble(lane.Node)) return false;
        return lane.RefusedLately > 0 || IsLate(lane);
    }

    private static bool IsLate(LaneView lane) => lane.BacklogFragments > 0 && lane.KnownState switch
    {
        LaneState.Misconfigured or LaneState.Orphaned => true,
        LaneState.Retrying when !LaneErrors.IsFirstFailure(lane.Fault) => true,
        _ when lane.BlockedSources.Count > 0 || lane.DroppedEntries > 0 => true,
        LaneState.Throttled when lane.Fault?.Kind == RejectionFaults.StreamLimit => true,
        _ when lane.IsPaused => true,
        _ when lane.Trend != LagTrend.None => lane.Trend != LagTrend.CatchingUp,
        LaneState.Throttled => lane.LagSeconds >= LagTracker.TroubledLagMax.TotalSeconds,
        _ => lane.LagSeconds >= LagTracker.LagMax.TotalSeconds,
    };

    private static bool IsFarBehind(LaneView lane) =>
        lane is { Trend: LagTrend.Behind, IsPaused: false } && lane.LagSeconds >= LagTracker.LagMax.TotalSeconds;

    /// <summary>Whether a lane's lag is high enough for its retries to be an error. A lane that is catching up does not
    /// count, however old its data is.</summary>
    private static bool IsStuck(LaneView lane) =>
        lane.Trend is not (LagTrend.CatchingUp or LagTrend.Recovering) && lane.LagSeconds >= RetriesMax.TotalSeconds;

    private static Problem Find(ClusterFacts facts, LaneView[] parts)
    {
        var lane = parts.MaxBy(part => (
            part.IsPaused, part.KnownState == LaneState.Misconfigured, part.RefusedLately > 0,
            part.KnownState == LaneState.Retrying, !part.Key.IsSetAside, part.LagSeconds))!;
        var oldest = TimeSpan.FromSeconds(parts.Max(part => part.LagSeconds));
        var fault = Judge(lane, parts.Any(IsStuck), parts.Sum(part => part.RefusedLately)) with { Subject = lane.Id };
        if (parts.Any(IsFarBehind)) fault = fault with { Level = FaultLevel.Error };
        var hasWriters = facts.Shown.Any(member => member.IsWriter && member.Id != lane.Node);
        fault = fault.FitTo(lane.Destination, facts.HasPromtailClient(lane));
        if (fault.Kind == RejectionFaults.StreamLimit) fault = AddGuardFacts(fault, facts, lane, hasWriters);
        fault = BacklogAdvice.AddFacts(fault.With("has_tenant", lane.Tenant.Length > 0), facts, lane, parts);
        // Drop the advice to ask a writer for details if this status already includes the writers.
        if (LaneErrors.IsWithheld(fault) && facts.Shown.Any(member => member.IsWriter))
            fault = fault with { Facts = [.. fault.Facts.Where(fact => fact.Name != LaneErrors.Withheld)] };
        var problem = Problem.Create(
            fault, facts.Names.Of(lane.Node), $"lane {lane.Destination} → {NameEndpoint(lane)}", $"lanes/{lane.Id}",
            oldest > TimeSpan.Zero ? facts.Now - oldest : null);
        var remedy = RemedyText.Create(fault.RemedyTemplate + LaneFaults.Alternatives, fault);
        var reloadsWriters = lane.IsWriterError || (hasWriters && lane.RefusedLately > 0);
        return problem.WithRemedy(remedy with { ReloadsWriters = reloadsWriters }) with
        {
            Lane = lane,
            Title = $"delayed delivery to {NameEndpoint(lane)}",
            Cause = problem.Cause + FaultText.Render(LaneFaults.Consequences, fault),
            Nodes = [.. parts.Select(part => facts.Names.Of(part.Node))],
            Impact = DescribeImpact(lane, parts.Sum(part => part.BacklogBytes), oldest),
        };
    }

    /// <summary>Adds the facts that the remedy needs to suggest <c>cardinality_guard</c>, such as whether it must be
    /// configured on other nodes, and the budget per host.</summary>
    private static Fault AddGuardFacts(Fault fault, ClusterFacts facts, LaneView lane, bool hasWriters) => fault
        .With("has_writers", hasWriters || facts.HasBroker).With("needs_alloy", facts.RunsPromtailFile(lane.Node))
        .With("keeps_labels", facts.HasBroker).WithPositive("budget", ShareBudget(facts, lane));

    /// <summary>Divides the cardinality guard's default budget among the hosts, because Loki counts their streams
    /// together.</summary>
    /// <returns>0 unless several hosts send for the lane's tenant.</returns>
    private static int ShareBudget(ClusterFacts facts, LaneView lane)
    {
        var writers = facts.Shown.Where(member => member.IsWriter).Select(member => member.Id);
        // Match by tenant too: with RabbitMQ, the agents' lanes lead to the broker, and so have other ids.
        var hosts = facts.Lanes
            .Where(other => other.Id == lane.Id
                || (other.Destination == lane.Destination && other.Key.Tenant == lane.Key.Tenant))
            .Select(other => other.Node).Except(writers).Count();
        return hosts > 1 ? Math.Max(new CardinalityOptions().ValuesMax / hosts, HostBudgetMin) : 0;
    }

    private static string DescribeImpact(LaneView lane, long backlogBytes, TimeSpan oldest)
    {
        var signal = FragmentKinds.Of(lane.Destination) switch
        {
            FragmentKind.LokiPush or FragmentKind.OtlpLogs => "logs",
            FragmentKind.OtlpTraces => "traces",
            _ => "metrics",
        };
        if (!IsLate(lane)) return $"Some {signal} are being rejected.";
        var isStopped = lane.IsPaused
            || lane.KnownState is LaneState.Misconfigured or LaneState.Retrying or LaneState.Orphaned;
        var subject = lane.Key.IsSetAside ? $"Some {signal}" : char.ToUpperInvariant(signal[0]) + signal[1..];
        return $"{subject} are {(isStopped ? "not being delivered" : "being delivered late")}: "
            + $"{Amount.Bytes(backlogBytes)} waiting, the oldest for {Amount.Time(oldest)}.";
    }

    private static Fault Judge(LaneView lane, bool isStuck, long rejected) => (lane.KnownState, lane.Fault) switch
    {
        _ when lane.IsPaused => LaneFaults.Paused.Create()
            .With("on_host", lane.PausedOn == PausePlace.Host).With("on_writers", lane.PausedOn == PausePlace.Writers),
        (LaneState.Orphaned, _) => LaneErrors.CreateOrphaned(lane.Id, lane.Endpoint),
        (LaneState.Misconfigured, { } fault) => fault with { Level = FaultLevel.Error },
        (LaneState.Retrying, { } fault) =>
            fault with { Level = isStuck ? FaultLevel.Error : FaultLevel.Warning },
        (LaneState.Throttled, { } fault) when rejected == 0 => fault with { Level = FaultLevel.Warning },
        (_, { } fault) when rejected > 0 && fault.Kind != EndpointFaults.RateLimited =>
            fault.With("rejected", rejected),
        _ when rejected > 0 =>
            RejectionFaults.Other.Create().With("rejected", rejected).With(LaneErrors.Answer, lane.LastError),
        _ => LaneFaults.Behind.Create().With("rate", (long)lane.BytesPerSecond),
    };

    public static string NameEndpoint(LaneView lane)
    {
        // Weir's own endpoint names are shown as "the broker" and "the writers".
        var endpoint = lane.Endpoint is LaneKey.Broker or LaneKey.Writers
            ? $"the {lane.Endpoint[1..]}" : lane.Endpoint.TrimStart('@').Split('#')[0];
        return $"{endpoint}{(lane.Tenant.Length > 0 ? $" (tenant {lane.Tenant})" : "")}";
    }
}
