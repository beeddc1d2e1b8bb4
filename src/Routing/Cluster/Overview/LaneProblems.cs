using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Finds lanes that do not deliver, or whose endpoint refuses entries.</summary>
internal sealed class LaneProblems : IProblemKind
{
    /// <summary>A lane that sends may lag for so long before it is shown.</summary>
    private static readonly TimeSpan LagMax = TimeSpan.FromMinutes(5);

    /// <summary>An endpoint may say now and then that it is enough for the moment.</summary>
    private static readonly TimeSpan ThrottledMax = TimeSpan.FromMinutes(1);

    /// <summary>A failure that lasts is an error; every restart of an endpoint is one of moments.</summary>
    private static readonly TimeSpan RetriesMax = TimeSpan.FromMinutes(1);

    public IEnumerable<Problem> Find(ClusterFacts facts) => Troubled(facts).Select(parts => Find(facts, parts));

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found)
    {
        var lanes = Troubled(facts).SelectMany(parts => parts).ToList();
        // What waits in a lane that only refuses entries is on its way.
        var late = lanes.Where(IsLate).ToList();
        if (late.Count == 0)
        {
            var refused = lanes.Sum(lane => lane.RefusedLately);
            return $"endpoints {DescribeRefusal(refused, lanes)}";
        }

        var oldest = TimeSpan.FromSeconds(late.Max(lane => lane.LagSeconds));
        return $"{Amount.Of(late.DistinctBy(lane => lane.Id).Count(), "lane has", "lanes have")} "
            + $"{Amount.Bytes(late.Sum(lane => lane.BacklogBytes))} waiting, the oldest "
            + $"{Counted.One(late.Select(lane => lane.Destination))} for {Amount.Time(oldest)}";
    }

    /// <summary>A lane may have parts on several nodes and in several shards.</summary>
    private static IEnumerable<LaneView[]> Troubled(ClusterFacts facts) => facts.Lanes
        .Where(lane => IsTroubled(facts, lane)).GroupBy(lane => lane.Id).Select(group => group.ToArray());

    private static bool IsTroubled(ClusterFacts facts, LaneView lane)
    {
        if (lane.Endpoint == LaneKey.Broker && facts.HasBrokerTrouble(lane.Node)) return false; // the broker's
        return lane.RefusedLately > 0 || IsLate(lane);
    }

    private static bool IsLate(LaneView lane) => lane.BacklogFragments > 0 && lane.State switch
    {
        "misconfigured" or "retrying" or "orphaned" => true,
        _ when lane.BlockedSources.Count > 0 || lane.DroppedEntries > 0 => true,
        "throttled" when LaneRemedy.IsLabelExplosion(lane.LastError) => true,
        "throttled" => lane.IsPaused || TimeSpan.FromSeconds(lane.LagSeconds) >= ThrottledMax,
        _ => lane.IsPaused || TimeSpan.FromSeconds(lane.LagSeconds) >= LagMax,
    };

    private static Problem Find(ClusterFacts facts, LaneView[] parts)
    {
        var lane = parts.MaxBy(part =>
            (part.State == "misconfigured", part.RefusedLately > 0, !part.Key.IsSetAside, part.LagSeconds))!;
        var oldest = TimeSpan.FromSeconds(parts.Max(part => part.LagSeconds));
        var (level, cause, remedy) = Judge(lane, oldest, parts.Sum(part => part.RefusedLately));
        if (lane is { State: "orphaned", IsPaused: false }) remedy = BacklogAdvice.GetOrphanRemedy(facts, lane);
        if (lane.IsWriterError) remedy = RemedyCommands.ReloadOnWriters(remedy);
        (level, cause, remedy) = BacklogAdvice.AddConsequences(facts, parts, level, cause, remedy);
        var nodes = parts.Select(part => facts.Names.Of(part.Node)).ToList();
        return new Problem(
            level, facts.Names.Of(lane.Node), NameOf(lane), $"lanes/{lane.Id}", cause, remedy,
            oldest > TimeSpan.Zero ? facts.Now - oldest : null)
        {
            Nodes = nodes,
        };
    }

    private static (ProblemLevel Level, string Cause, string Remedy) Judge(LaneView lane, TimeSpan oldest, long refused)
    {
        if (lane.IsPaused)
            return (ProblemLevel.Warning, "an operator paused this lane", $"`weir lanes resume {lane.Id}`");
        if (lane.Endpoint == LaneKey.Unrouted)
        {
            var advice = Advice.Of(lane.LastError);
            return (ProblemLevel.Error, advice.Cause, $"{advice.Remedy}, or `weir lanes discard {lane.Id} --force`");
        }

        var isOwn = IsSaidByWeir(lane);
        var (cause, remedy) = isOwn ? Advice.Of(lane.LastError) : new Advice(lane.LastError, "");
        return lane.State switch
        {
            "misconfigured" or "throttled" when isOwn && remedy.Length > 0 && refused == 0 => (
                lane.State == "throttled" ? ProblemLevel.Warning : ProblemLevel.Error, cause, remedy),
            "misconfigured" => (
                ProblemLevel.Error, $"the endpoint returns {Advice.Of(lane.LastError).Cause}", LaneRemedy.Of(lane)),
            "retrying" => (
                oldest >= RetriesMax ? ProblemLevel.Error : ProblemLevel.Warning, cause,
                remedy.Length > 0 ? remedy : LaneRemedy.Of(lane)),
            "orphaned" => (ProblemLevel.Warning, "this endpoint is no longer configured", ""),
            _ when refused > 0 => (
                ProblemLevel.Error,
                $"the endpoint {DescribeRefusal(refused, [lane])}: {lane.LastError}",
                RemedyOfRefusal(lane)),
            "throttled" => (ProblemLevel.Warning, $"rate limited: {lane.LastError}", LaneRemedy.Of(lane)),
            _ => (
                ProblemLevel.Warning, $"delivery is behind, at {Amount.Bytes(lane.BytesPerSecond)} per second",
                "if the backlog is not shrinking, check for a slow endpoint or network"),
        };
    }

    /// <summary>What is said of the broker or of writers comes from Weir itself, and has the remedy with it.</summary>
    private static bool IsSaidByWeir(LaneView lane) => lane.Endpoint == LaneKey.Broker
        || lane.LastError.StartsWith(TenantList.NoEntry, StringComparison.Ordinal)
        || lane.LastError.StartsWith("no writer", StringComparison.Ordinal)
        || lane.LastError.StartsWith("the writer", StringComparison.Ordinal);

    private static string DescribeRefusal(long entries, List<LaneView> lanes)
    {
        var isPart = lanes.Exists(one => one.LastError.Contains(LaneRefusals.PartlyStored, StringComparison.Ordinal));
        return $"rejected {(isPart ? "some of " : "")}{Amount.Of(entries, "entry", "entries")} in the last 5 minutes";
    }

    private static string RemedyOfRefusal(LaneView lane)
    {
        var text = lane.LastError;
        if (text.Contains(TenantIds.TooMany, StringComparison.Ordinal))
            return "check stage.tenant and tenant_label, or raise max_tenants; `weir deadletters` shows the entries";
        if (text.Contains(TenantIds.NotSendable, StringComparison.Ordinal) || AnswerText.IsInvalidTenant(text))
            return "change the tenant id where it is set, such as in stage.tenant: use ASCII letters, digits, - and _";
        if (text.Contains("series limit", StringComparison.Ordinal))
            return "raise the tenant's series limit at the endpoint, or drop series with write_relabel_config";
        if (text.Contains("260", StringComparison.Ordinal) || LaneRemedy.IsLabelExplosion(text))
            return $"{LaneRemedy.Of(lane)}; then `weir deadletters resend --all`";
        if (text.Contains("timestamp too new", StringComparison.Ordinal))
            return "the clock of the host that wrote them is ahead: check its time synchronisation (`timedatectl`)";
        if (text.Contains("too far behind", StringComparison.Ordinal))
            return "the stream has much newer lines: check stage.timestamp, or raise Loki's max_chunk_age";
        return text.Contains("timestamp too old", StringComparison.Ordinal)
            ? "check whether the host's clock is behind, or raise Loki's reject_old_samples_max_age"
            : "`weir deadletters` shows each response; fix the cause, then `weir deadletters resend --all`";
    }

    private static string NameOf(LaneView lane)
    {
        // Weir's own names, @broker and @writers, are words.
        var endpoint = lane.Endpoint is LaneKey.Broker or LaneKey.Writers
            ? $"the {lane.Endpoint[1..]}" : lane.Endpoint.TrimStart('@').Split('#')[0];
        return $"lane {lane.Destination} → {endpoint}{(lane.Tenant.Length > 0 ? $" (tenant {lane.Tenant})" : "")}";
    }
}
