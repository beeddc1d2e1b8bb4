using Google.Protobuf;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>The rules, destinations and time of one evaluation round.</summary>
/// <param name="Now">Milliseconds since the epoch.</param>
internal sealed record EvaluationRound(RuleSet Rules, LogDestinations Destinations, long Now)
{
    public AlertSettings Settings => Rules.Settings;
}

/// <summary>Adds up the reports of the nodes. It changes only the counts and the counters of the snapshot, and lives
/// for one term of the evaluator.</summary>
internal sealed class CountCollector(AlertMemory memory, NodeRoster nodes, LateCounts late, NewErrors errors)
{
    /// <summary>A smaller difference between two clocks is ignored, because it can be the transit time of the
    /// message.</summary>
    private const long SkewMsMin = 5000;

    /// <summary>A report is late if its oldest line is older than the interval between reports plus this allowance for
    /// transit, or older than half of the counter's range.</summary>
    private const long TransitMs = 2000;

    private bool _hasStarted;

    /// <param name="sentAt">The time by the sender's clock; 0 if the sender did not include it.</param>
    /// <returns>How far this node's clock is ahead.</returns>
    public static long GetSkewMs(long sentAt, long now) =>
        sentAt > 0 && Math.Abs(now - sentAt) >= SkewMsMin ? now - sentAt : 0;

    /// <summary>Starts observing new counters, and removes old counters and buckets.</summary>
    public void Prepare(EvaluationRound round)
    {
        var (records, counters) = (memory.Snapshot.Counters, round.Rules.Counters);
        foreach (var id in records.Keys.Except(counters.Keys).ToList()) records.Remove(id);
        foreach (var (id, counter) in counters)
        {
            if (!records.TryGetValue(id, out var record))
            {
                records[id] = record = new() { CreatedAt = round.Now, ReadyAt = round.Now + counter.WindowMs };
                memory.NoteChange();
            }
            else if (!_hasStarted)
            {
                // Postpone the counter's readiness by the evaluator's downtime, up to one window, because nothing was
                // observed then. A short downtime thus does not postpone a daily rule by a day.
                var downtime = round.Now - memory.SavedAt;
                record.ReadyAt = Math.Max(record.ReadyAt, round.Now + Math.Min(counter.WindowMs, downtime));
            }

            record.Fingerprint = round.Rules.Fingerprints[id];
            record.BucketMs = counter.BucketMs;
        }

        _hasStarted = true;
        memory.Counts.Expire(counters, round.Now, late.History);
        late.Expire(round, nodes.ExpectsLateCounts);
    }

    /// <summary>Adds a report unless it is a repeat, and confirms it.</summary>
    public void Add(EvaluationRound round, Member sender, CountReport report)
    {
        if (nodes.Confirm(round, sender, report) is not { } node) return;
        var skewMs = GetSkewMs(report.ClockMs, round.Now);
        var since = report.SinceMs == 0 ? round.Now
            : Math.Clamp(report.SinceMs + skewMs, round.Now - CountLimits.LateMsMax, round.Now);
        if (report.LostUntilMs > 0) late.NoteLoss(Math.Min(report.LostUntilMs + skewMs, round.Now));
        foreach (var series in report.Series)
        {
            if (!round.Rules.Counters.TryGetValue(series.Counter, out var counter)) continue;
            if (FindTenant(round, sender.State, counter.Spec, series) is not { } tenant) continue;
            var record = memory.Snapshot.Counters[counter.Id];
            if (!nodes.TryAddTenant(node.Tenants, tenant))
            {
                record.OverflowedAt = round.Now;
                continue;
            }

            nodes.TryAddTenant(record.Tenants, tenant);
            if (counter.Spec.ListsKinds)
            {
                AddKind(new Arrival(node, sender.State.Name, skewMs, false, round.Now), counter, tenant, series);
                continue;
            }

            if (counter.Spec.NamesStreams)
                TenantMoves.Note(record, sender.Id, series.Streams, tenant, round.Now, counter.WindowMs);
            var partition = new CountPartition(counter.Id, "", tenant);
            var isLate = round.Now - since > Math.Min(counter.RangeMs / 2, nodes.GapMs + TransitMs);
            AddBuckets(new Arrival(node, sender.State.Name, skewMs, isLate, round.Now), counter, partition, series);
            if (!isLate) continue;
            late.Note(partition, since, sender.State.Name);
            memory.NoteChange(SaveUrgency.Now);
        }

        foreach (var id in report.Overflowed.Concat(memory.Counts.TakeOverflowed()))
            memory.Snapshot.Counters.GetValueOrDefault(id)?.OverflowedAt = round.Now;
        memory.NoteChange();
    }

    /// <summary>Resolves the tenant of a reported series. Hosts are not trusted, so they can only add to their own
    /// tenants.</summary>
    /// <returns>Null if the series must be ignored.</returns>
    private static string? FindTenant(EvaluationRound round, NodeState sender, CounterSpec spec, CountSeries series)
    {
        var destination = LogDestinations.Resolve(sender, series.Destination);
        var tenant = round.Destinations.ResolveTenant(destination, series.Tenant);
        var counts = destination == round.Destinations.Choose(spec.Destination)
            && (spec.Tenants.Count == 0 || spec.Tenants.Contains(tenant))
            && HostRights.IsEnrolledFor(sender, tenant)
            && series.Group.Length <= CountLimits.GroupLengthMax;
        return counts ? tenant : null;
    }

    private void AddKind(Arrival arrival, LineCounter counter, string tenant, CountSeries series)
    {
        if (KindKey.Parse(series.Group) is not { } key || series.Buckets.Count == 0) return;
        var readAt = Math.Clamp(
            series.Buckets[0] * counter.BucketMs + arrival.SkewMs, arrival.Now - CountLimits.LateMsMax, arrival.Now);
        var example = counter.Spec.KeepsExample ? FaultText.Cut(series.Example, KindExample.LengthMax) : "";
        errors.Add(new ReportedKind(counter.Id, tenant, key, example, arrival.Name, readAt, arrival.Node.UpgradedAt));
    }

    private void AddBuckets(Arrival arrival, LineCounter counter, CountPartition partition, CountSeries series)
    {
        var now = arrival.Now;
        var shift = CountBuckets.GetShift(arrival.SkewMs, counter.BucketMs);
        long? latest = null;
        foreach (var (reported, lines, value) in series.Buckets.Zip(series.Lines, series.Values))
        {
            if (lines is <= 0 or > 1L << 40 || !double.IsFinite(value) || (value < 0 && !counter.IsUnwrapped)) continue;
            var bucket = reported + shift;
            if (counter.IsByArrival && (reported == 0 || bucket > counter.GetBucket(now)))
                bucket = counter.GetBucket(now);
            var isPast = arrival.IsLate && bucket < counter.GetFirstBucket(now)
                && bucket >= counter.GetFirstBucket(now - CountLimits.LateMsMax);
            if (!isPast && !counter.IsNeeded(bucket, now)) continue;
            var table = isPast ? late.History : memory.Counts;
            if (table.Add(counter, partition, series.Group, bucket, lines, value) is not { } sum) continue;

            latest = Math.Max(bucket, latest ?? bucket);
            if (counter.Spec.KeepsExample) sum.Example = FaultText.Cut(series.Example, CountLimits.ExampleBytesMax);
            if (now - sum.RotatedAt > counter.WindowMs)
                (sum.EarlierNodes, sum.Nodes, sum.RotatedAt) = (sum.Nodes, ByteString.Empty, now);
            sum.Nodes = NodeSet.Add(sum.Nodes, arrival.Node.Slot);
            sum.Node = arrival.Name;
        }

        if (latest is not null) nodes.NoteMatch(arrival.Node, counter, partition.Tenant, latest.Value);
    }

    /// <param name="SkewMs">How far the evaluator's clock is ahead of the node's.</param>
    /// <param name="IsLate">The node has reported the counts late, so past evaluations may have lacked them.</param>
    private readonly record struct Arrival(CountingNode Node, string Name, long SkewMs, bool IsLate, long Now);
}
