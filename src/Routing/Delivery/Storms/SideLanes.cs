using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Storms;

/// <summary>Holds the <see cref="TenantStreams"/> of a node. It restores them at startup, reports their storms, and
/// closes the side lanes that have caught up. Thread-safe.</summary>
/// <seealso href="docs/decisions/0088-side-lanes.md"/>
internal sealed class SideLanes(ISpool spool, Committer committer, LaneSet lanes, TimeProvider time)
{
    public const long ThresholdMin = 64 * 1024;

    // The default backlog from which heavy streams move to side lanes: one second of Loki's default rate limit.
    private const long ThresholdDefault = 4L << 20;

    // The backlog threshold for side lanes is at most the spool's or backlog's limit divided by this number, because
    // the start of a storm stays in the shared lane and must not fill it.
    private const int LimitPart = 16;

    // A side lane that gets more bytes per minute stays open, because its streams would soon be moved again.
    private const long CalmBytesMax = 16L << 20;

    // A service is reported as a storm only if its backlog is at least a quarter of the largest.
    private const int NamedPart = 4;
    private const int NamedMax = 3;

    private const double OldAfterSeconds = 60;

    // The time to catch up is not estimated if the input exceeds this share of the delivery rate, because their
    // difference is then mostly noise.
    private const double InputShareMax = 0.9;

    private static readonly TimeSpan NamedAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ClosingTimeMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ClosingPoll = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Destination, string Tenant), TenantStreams> _tenants = [];
    private readonly long _startedAt = time.GetTimestamp();

    /// <summary>Seconds since the node started.</summary>
    public double Now => time.GetElapsedTime(_startedAt).TotalSeconds;

    public LaneSet Lanes => lanes;

    public ISourcePositions Positions => committer;

    public TimeProvider Time => time;

    /// <summary>Whether no sealed fragment is waiting for a commit.</summary>
    public bool IsAllStored => committer.PendingBytes == 0;

    /// <summary>The upper bound of <see cref="GetThreshold"/>. Simulations lower it, so that a few lines make a
    /// storm.</summary>
    public long ThresholdMax { get; set; } = ThresholdDefault;

    /// <summary>The backlog of a shared lane, in bytes of lines, from which its heavy streams are moved to side
    /// lanes.</summary>
    public long GetThreshold(string destination)
    {
        var limit = spool.Usage.BytesMax;
        foreach (var route in lanes.GetRoutes(destination))
            if (route.Limit.BytesMax > 0) limit = Math.Min(limit, route.Limit.BytesMax);
        return Math.Min(Math.Max(limit / LimitPart, ThresholdMin), ThresholdMax);
    }

    public void Restore(LabelSets labels)
    {
        foreach (var row in spool.PositionsAtOpen)
            if (SideLaneRecord.Read(row, labels) is { } one) GetOrAdd(one.Destination, one.Tenant).Restore(one);
    }

    public TenantStreams GetOrAdd(string destination, string tenant)
    {
        lock (_gate)
        {
            return _tenants.TryGetValue((destination, tenant), out var streams)
                ? streams : _tenants[(destination, tenant)] = new TenantStreams(destination, tenant, this);
        }
    }

    public void NoteStored(Fragment fragment) =>
        Find(fragment.Key.Destination, fragment.Key.Tenant)?.NoteStored(fragment);

    /// <summary>Returns the timestamp before which lines count as old. Old lines say nothing about how fast their
    /// service writes now.</summary>
    /// <param name="clock">The current time in Unix nanoseconds.</param>
    /// <param name="now">See <see cref="Now"/>.</param>
    public static long GetOldBefore(long clock, double now) =>
        clock - (long)(Math.Min(now + 1, OldAfterSeconds) * UnixNanoseconds.PerSecond);

    /// <inheritdoc cref="TenantStreams.FindLargestService"/>
    public string FindLargestService(LaneKey lane) => Find(lane.Destination, lane.Tenant)?.FindLargestService() ?? "";

    /// <summary>Lists the services whose backlog in side lanes is delayed. Each call also samples the backlogs, to
    /// distinguish a storm from an outage. It is called whenever the node reports its state.</summary>
    /// <param name="parts">The shared lanes and side lanes of one endpoint and tenant.</param>
    public IReadOnlyList<Storm> FindStorms(List<LaneStatus> parts)
    {
        var sides = parts.FindAll(part => part.Lane.Side > 0);
        if (sides.Count == 0) return [];
        var condition = GetCondition(parts);
        var isDelayed = sides.Exists(side => side.OldestAge >= NamedAfter || side.DroppedEntries > 0);
        if (!isDelayed && condition != EndpointCondition.Stopped) return [];
        var found = Find(sides[0].Lane.Destination, sides[0].Lane.Tenant)?.Observe(sides, condition) ?? [];
        if (!isDelayed || found.Count == 0) return [];
        var storms = found.GroupBy(storm => storm.Service).Select(Merge)
            .OrderByDescending(storm => storm.BacklogBytes).Take(NamedMax).ToList();
        if (condition == EndpointCondition.Working) storms[0] = storms[0] with { SecondsLeft = EstimateSeconds(found) };
        return storms.FindAll(storm => storm.BacklogBytes >= storms[0].BacklogBytes / NamedPart);
    }

    /// <summary>Closes the side lanes that now get little input, so that their streams return to the shared lanes, and
    /// forgets idle tenants. Call it every minute.</summary>
    public async ValueTask ExpireAsync(CancellationToken cancel)
    {
        TenantStreams[] tenants;
        lock (_gate)
        {
            foreach (var (key, streams) in _tenants)
                if (streams.TryRetire()) _tenants.Remove(key);
            tenants = [.. _tenants.Values];
        }

        var backlogged = lanes.ListBacklogged().Select(lane => (lane.Destination, lane.Tenant)).ToHashSet();
        foreach (var streams in tenants)
        {
            streams.Expire(NamedAfter, backlogged.Contains((streams.Destination, streams.Tenant)));
            foreach (var side in streams.TakeCalm(CalmBytesMax)) await CloseAsync(streams, side, cancel);
        }
    }

    private static EndpointCondition GetCondition(List<LaneStatus> parts)
    {
        var condition = EndpointCondition.Unknown;
        foreach (var part in parts.Where(part => !part.Lane.IsSetAside))
        {
            if (part.State is LaneState.Retrying or LaneState.Misconfigured or LaneState.Orphaned or LaneState.Paused)
                return EndpointCondition.Stopped;
            var delivers = part.Lane.Side > 0 && (part.EarlyBytesPerSecond ?? part.BytesPerSecond) > 0;
            if (delivers || part.State == LaneState.Throttled) condition = EndpointCondition.Working;
        }

        return condition;
    }

    /// <summary>Estimates the time until all side lanes are empty. It uses their sums, because the others inherit the
    /// rate of a side lane that finishes.</summary>
    /// <returns>0 if the backlog does not shrink.</returns>
    private static long EstimateSeconds(List<Storm> sides)
    {
        var output = sides.Sum(side => side.BytesPerSecond);
        var input = sides.Sum(side => side.InputBytesPerSecond);
        return input < output * InputShareMax ? (long)(sides.Sum(side => side.BacklogBytes) / (output - input)) + 1 : 0;
    }

    /// <summary>Merges the side lanes of one service. Much smaller ones are left out, because after an outage its
    /// ordinary streams may have a side lane too.</summary>
    private static Storm Merge(IEnumerable<Storm> parts)
    {
        var all = parts.ToList();
        var largest = all.MaxBy(part => part.BacklogBytes)!;
        var streamBytesMin = largest.BacklogBytes / largest.Streams.Count / NamedPart;
        var heavy = all.FindAll(part => part.BacklogBytes / part.Streams.Count >= streamBytesMin);
        return largest with
        {
            Streams = [.. heavy.SelectMany(part => part.Streams)],
            Others = [.. largest.Others, .. all.Except(heavy).SelectMany(part => part.Streams)],
            BacklogBytes = heavy.Sum(part => part.BacklogBytes),
            BytesPerSecond = heavy.Sum(part => part.BytesPerSecond),
            IsRise = heavy.Exists(part => part.IsRise),
        };
    }

    /// <summary>Tries to return the streams of a side lane to the shared lane. An active stream always has lines in
    /// flight, so its source is paused until the side lane is empty.</summary>
    private async ValueTask CloseAsync(TenantStreams streams, SideLane side, CancellationToken cancel)
    {
        TimeSpan? FindAge() => lanes.FindSideAge(streams.Destination, streams.Tenant, side.Number);
        if (FindAge() >= ClosingTimeMax || !streams.TryBeginClosing(side)) return;

        using var late = new CancellationTokenSource(ClosingTimeMax, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        try
        {
            await committer.FlushAsync(either.Token);
            while (FindAge() is not null) await Task.Delay(ClosingPoll, time, either.Token);
            streams.EndClosing(isEmpty: true);

            // Wait until a commit has deleted the side lane's records from the spool. Wait twice, because the first
            // wait may end before that commit. Unlike FlushAsync, this needs no free space in the spool.
            for (var step = 0; step < 2; step++) await committer.RunBetweenCommitsAsync(() => default, cancel);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // The side lane did not empty in time, so its streams keep it for another minute.
        }
        finally
        {
            streams.EndClosing(isEmpty: false);
            streams.NoteForgotten();
        }
    }

    private TenantStreams? Find(string destination, string tenant)
    {
        lock (_gate) return _tenants.GetValueOrDefault((destination, tenant));
    }
}
