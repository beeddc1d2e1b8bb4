using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Rollouts;

/// <summary>Counters since the host started.</summary>
/// <param name="Entries">Lines, samples and spans that were spooled, or dropped by a rule.</param>
internal readonly record struct HostTraffic(long Entries, long SpooledLines, long DroppedLines);

/// <summary>The signals by which a host judges a revision.</summary>
internal sealed record HostVitals(
    IReadOnlyList<ComponentState> Components, IReadOnlyList<LaneStatus> Lanes, HostTraffic Traffic)
{
    /// <summary>Whether the host has just started, and its sources with a position have sent nothing yet.</summary>
    public bool AreSourcesHeld { get; init; }
}

/// <summary>Loads a revision on a host, and watches for faults that the host did not have before. Outages of endpoints
/// and writers do not count, and neither do lines that rules drop. One trial at a time.</summary>
internal sealed class RevisionTrial(Func<HostVitals> read, TimeProvider time)
{
    private const int BaselinePeriods = 2, ConfirmationPeriods = 4, DetailLengthMax = 200;

    /// <summary>A host counts as busy if it spools data in every period of this length. The default <c>batch_wait</c>
    /// is 1 s.</summary>
    private static readonly TimeSpan BusyPeriod = TimeSpan.FromSeconds(1.5);

    private static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a component may be unhealthy during a trial. A listener may have to retry until its
    /// predecessor has released the port.</summary>
    private static readonly TimeSpan UnhealthyMax = TimeSpan.FromSeconds(10);

    /// <summary>Data normally reaches its endpoint within this time.</summary>
    private static readonly TimeSpan DeliveryMax = TimeSpan.FromSeconds(10);

    /// <summary>How long the end of a trial waits for the responses to its last lines.</summary>
    private static readonly TimeSpan ResponseMax = TimeSpan.FromSeconds(3);

    /// <summary>The destinations and tenants that failed revisions introduced. A trial blames a revision only for stuck
    /// lanes that are new, so the lanes that a failed revision left behind must still count as new. Otherwise a later
    /// revision with the same mistake would pass.</summary>
    private readonly HashSet<(string Destination, string Tenant)> _blamedRoutes = [];

    private volatile Rejection? _rejection;
    private DateTimeOffset _blamedUntil;

    public HostTraffic ReadTraffic() => read().Traffic;

    /// <summary>Lists the destinations and tenants that failed revisions introduced and that still have a backlog.
    /// Their lanes survive a restart, so the caller stores this list, and passes it to <see cref="RestoreLeftovers"/>
    /// at the next start.</summary>
    public List<(string Destination, string Tenant)> ListLeftovers() =>
        [.. read().Lanes.Where(lane => lane.BacklogFragments > 0).Select(GetRoute).Intersect(_blamedRoutes)];

    public void RestoreLeftovers(IEnumerable<(string Destination, string Tenant)> routes) =>
        _blamedRoutes.UnionWith(routes);

    /// <summary>Records a new dead letter if it was rejected because of its content. Thread-safe.</summary>
    public void NoteDeadLetter(DeadLetter letter)
    {
        if (letter.StatusCode is not (400 or 413 or 422)
            && letter.Reason is not (DropReason.LineTooLong or DropReason.TenantRefused or DropReason.TenantTooLong
                or DropReason.TooManyTenants))
            return;
        var fault = RolloutFaults.DeadLetters.Create(letter.Lane.Destination)
            .With("detail", FaultText.Cut(letter.Detail, DetailLengthMax).Split('\n')[0]);
        fault = letter.StatusCode > 0 ? fault.With("status", letter.StatusCode) : fault.With("reason", letter.Reason);
        _rejection = new Rejection(fault, letter.Lane, time.GetUtcNow());
    }

    /// <summary>Measures whether the host is busy. Call it before a trial.</summary>
    /// <returns>Whether the host reads data continuously.</returns>
    public Task<bool> MeasureBusyAsync(CancellationToken cancel) => MeasureBusyAsync(BaselinePeriods, cancel);

    /// <param name="loadNext">Loads the revision, and returns the fault or null.</param>
    /// <param name="loadPrevious">Loads the last good configuration, and returns the fault or null.</param>
    /// <param name="expectsData">Whether the host was busy before the trial, and should still read data with the
    /// revision.</param>
    /// <returns>The fault, after which the caller reverts; null if the revision has passed and is running.</returns>
    public async Task<Fault?> RunAsync(
        TimeSpan duration, Func<Task<Fault?>> loadNext, Func<Task<Fault?>> loadPrevious, bool expectsData,
        CancellationToken cancel)
    {
        var (before, began) = (read(), time.GetUtcNow());
        _blamedRoutes.IntersectWith(before.Lanes.Select(GetRoute));
        var late = before.Lanes.Where(IsLate).Select(GetRoute).ToHashSet();
        // Ignore dead letters during the trial if the host recently had some already, unless a reverted revision caused
        // those. Held sources are about to send old lines, which the endpoint may reject with any revision.
        var expectsLetters = before.AreSourcesHeld
            || (_rejection?.At is { } earlier && earlier > _blamedUntil && began - earlier < LaneStatus.Lately);
        if (await loadNext() is { } error) return error;

        var (vitals, loadedAt, activeAt) = (before, time.GetTimestamp(), time.GetTimestamp());
        for (var isLast = false; !isLast;)
        {
            await Task.Delay(CheckEvery, time, cancel);
            (var entries, vitals) = (vitals.Traffic.Entries, read());
            var overtime = time.GetElapsedTime(loadedAt) - duration;
            isLast = overtime >= ResponseMax || (overtime >= TimeSpan.Zero && !AwaitsResponse(vitals, overtime));
            if (vitals.Traffic.Entries > entries) activeAt = time.GetTimestamp();
            if ((BlameNewLanes(before, vitals) ?? FindUnhealthy(before, vitals, isLast)) is { } fault) return fault;
            if (expectsLetters || _rejection is not { } rejection || rejection.At <= began
                || late.Contains((rejection.Lane.Destination, rejection.Lane.Tenant))) continue;
            _blamedUntil = time.GetUtcNow() + DeliveryMax;
            return rejection.Fault;
        }

        var silence = time.GetElapsedTime(activeAt);
        if (!expectsData || silence < duration / 2 || silence < BaselinePeriods * BusyPeriod
            || vitals.Components.Any(one => one.Health.State == HealthState.Blocked)) return null;
        // No data was read, but the application may have gone quiet by itself. So load the previous revision, and blame
        // the new one only if data flows again.
        return await loadPrevious() is null && await MeasureBusyAsync(ConfirmationPeriods, cancel)
            ? RolloutFaults.StoppedReading.Create().With("silence", silence) : await loadNext();
    }

    /// <summary>Whether the lane has an old backlog. Its lines predate the trial, so their rejection is not the
    /// revision's fault.</summary>
    private static bool IsLate(LaneStatus lane) =>
        lane.OldestAge > DeliveryMax && lane.State != LaneState.Orphaned && !IsHeld(lane);

    private static bool IsHeld(LaneStatus lane) => lane.Fault?.Kind is { } kind
        && (kind == LaneFaults.TenantHeld || kind == LaneFaults.TenantUnusable || kind == LaneFaults.Unrouted
            || kind == LaneFaults.TenantForbidden || kind == LaneFaults.NoDestination);

    // Whether a lane is still sending data from the trial. One second is added, because backlog ages are rounded down.
    private static bool AwaitsResponse(HostVitals vitals, TimeSpan overtime) => vitals.Lanes.Any(lane =>
        lane is { State: LaneState.Sending or LaneState.Idle, BacklogFragments: > 0 }
        && lane.OldestAge + TimeSpan.FromSeconds(1) > overtime);

    private static (string Destination, string Tenant) GetRoute(LaneStatus lane) =>
        (lane.Lane.Destination, lane.Lane.Tenant);

    /// <summary>Finds lines for a tenant or destination that the host did not use before, and that are stuck.</summary>
    private Fault? BlameNewLanes(HostVitals before, HostVitals now)
    {
        // Held sources have not shown which tenants the previous configuration uses. The plan has compared those.
        if (before.AreSourcesHeld) return null;
        var leftovers = before.Lanes.Where(lane => _blamedRoutes.Contains(GetRoute(lane))).ToList();
        var known = before.Lanes.Select(GetRoute).Except(_blamedRoutes).ToHashSet();
        var stuck = now.Lanes.Where(lane => !known.Contains(GetRoute(lane)) && (IsHeld(lane) || IsRejectedAlone(lane))
            && lane.BacklogBytes > (leftovers.Find(old => old.Lane == lane.Lane)?.BacklogBytes ?? 0)).ToList();
        if (stuck is not [var first, ..]) return null;
        _blamedRoutes.UnionWith(now.Lanes.Select(GetRoute).Except(known));
        var endpoints = now.Lanes.Where(lane => GetRoute(lane) == GetRoute(first) && lane.BacklogFragments > 0);
        return RolloutFaults.Undeliverable.Create(first.Lane.Destination)
            .With("tenant", first.Lane.Tenant).With("code", first.Fault?.Code).With("is_rejected", !IsHeld(first))
            .With("lane", IsHeld(first) && first.Fault!.Kind != LaneFaults.NoDestination ? "LANE" : null)
            .With("endpoints", string.Join(' ', endpoints.Select(lane => lane.Lane.Endpoint)));

        // A 401 or 403 is an outage, unless the endpoint accepts the tenants that the host already used.
        bool IsRejectedAlone(LaneStatus lane) => lane.State == LaneState.Misconfigured
            && now.Lanes.Where(other => other.Lane.Endpoint == lane.Lane.Endpoint && known.Contains(GetRoute(other)))
                .ToList() is [_, ..] others && others.TrueForAll(other => other.State == LaneState.Idle);
    }

    private Fault? FindUnhealthy(HostVitals before, HostVitals now, bool isLast) => (
        from component in now.Components.ExceptBy(
            before.Components.Where(one => ListOwnFaults(one).Any()).Select(one => one.Id), one => one.Id)
        from fault in ListOwnFaults(component)
        where isLast || time.GetUtcNow() - fault.Since >= UnhealthyMax
        select RolloutFaults.Unhealthy.Create(component.Id).With("code", fault.Code).With("cause", fault.Cause))
        .FirstOrDefault();

    /// <summary>Lists the faults that a revision can be blamed for. A destination's health reflects its endpoints, so
    /// it counts only if no writer serves the destination.</summary>
    private static IEnumerable<Fault> ListOwnFaults(ComponentState component) => component.Health.Faults.Where(fault =>
        (component.Health.State == HealthState.Unhealthy && fault.Effect == HealthEffect.Unhealthy
            && (!IsDestination(component.Name) || fault.Kind == DestinationFaults.NoWriter))
        // An unreadable folder counts too. It leaves the component healthy, because a restart would not fix it, but a
        // rollback can.
        || (fault.Kind == FileFaults.FolderUnreadable && fault.Level == FaultLevel.Error));

    private static bool IsDestination(string name) =>
        name is "loki.write" or "prometheus.remote_write"
        || name.StartsWith("otelcol.exporter.", StringComparison.Ordinal);

    private async Task<bool> MeasureBusyAsync(int periods, CancellationToken cancel)
    {
        for (var period = 0; period < periods; period++)
        {
            var before = ReadTraffic().Entries;
            await Task.Delay(BusyPeriod, time, cancel);
            if (ReadTraffic().Entries <= before) return false;
        }

        return true;
    }

    private sealed record Rejection(Fault Fault, LaneKey Lane, DateTimeOffset At);
}
