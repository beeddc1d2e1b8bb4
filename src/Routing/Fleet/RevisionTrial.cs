using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Fleet;

/// <summary>The signals by which a host judges a revision.</summary>
/// <param name="SpooledBytes">Grows while the pipelines produce data, whether or not an endpoint accepts it.</param>
/// <param name="BacklogAge">Of the oldest data that is being delivered.</param>
internal sealed record HostVitals(IReadOnlyList<ComponentState> Components, double SpooledBytes, TimeSpan BacklogAge);

/// <summary>Loads a revision on a host, and watches for faults that the host did not have before. Faults of endpoints
/// and writers do not count. One trial at a time.</summary>
internal sealed class RevisionTrial(Func<HostVitals> read, TimeProvider time)
{
    private const int BaselinePeriods = 2, ConfirmationPeriods = 4;

    /// <summary>A busy host spools data in each such period: the default <c>batch_wait</c> is 1 s.</summary>
    private static readonly TimeSpan BusyPeriod = TimeSpan.FromSeconds(1.5);

    private static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>A listener may have to retry until its predecessor has released the port.</summary>
    private static readonly TimeSpan UnhealthyMax = TimeSpan.FromSeconds(10);

    /// <summary>Data normally reaches its endpoint within this time.</summary>
    private static readonly TimeSpan DeliveryMax = TimeSpan.FromSeconds(10);

    private volatile Rejection? _rejection;
    private DateTimeOffset _blamedUntil;

    /// <summary>Notes a new dead letter if its content caused it. Any thread.</summary>
    public void NoteDeadLetter(DeadLetter letter)
    {
        if (letter.StatusCode is 400 or 413 or 422
            || letter.Reason is DropReason.LineTooLong or DropReason.TenantRefused or DropReason.TenantTooLong)
            _rejection = new Rejection(time.GetUtcNow(), letter.Lane.Destination, letter.Reason, letter.StatusCode);
    }

    /// <param name="loadNext">Loads the revision, and returns the error or null.</param>
    /// <param name="loadPrevious">The same for the last good configuration.</param>
    /// <param name="predictsStop">Whether the revision is meant to deliver none of the host's current data.</param>
    /// <returns>The fault, after which the caller reverts; null if the revision has passed and is running.</returns>
    public async Task<string?> RunAsync(
        TimeSpan duration, Func<Task<string?>> loadNext, Func<Task<string?>> loadPrevious,
        Func<Task<bool>> predictsStop, CancellationToken cancel)
    {
        var answers = await Task.WhenAll(MeasureBusyAsync(BaselinePeriods, cancel), predictsStop());
        var (before, began) = (read(), time.GetUtcNow());
        // The dead letters of a reverted revision do not excuse the next one.
        var expectsLetters = before.BacklogAge > DeliveryMax
            || (_rejection is { } earlier && earlier.At > _blamedUntil && began - earlier.At < LaneStatus.Lately);
        if (await loadNext() is { } error) return error;

        var (vitals, loadedAt, spooledAt) = (before, time.GetTimestamp(), time.GetTimestamp());
        for (var isLast = false; !isLast;)
        {
            await Task.Delay(CheckEvery, time, cancel);
            var spooled = vitals.SpooledBytes;
            (vitals, isLast) = (read(), time.GetElapsedTime(loadedAt) >= duration);
            if (vitals.SpooledBytes > spooled) spooledAt = time.GetTimestamp();
            if (FindNewFault(before, vitals, isLast) is { } unhealthy) return unhealthy;
            if (expectsLetters || _rejection is not { } rejection || rejection.At <= began) continue;
            _blamedUntil = time.GetUtcNow() + DeliveryMax;
            return $"{rejection.Destination} produced new dead letters "
                + $"({(rejection.Status > 0 ? $"status {rejection.Status}" : rejection.Reason)}), "
                + "which `weir deadletters` lists";
        }

        var silence = time.GetElapsedTime(spooledAt);
        if (answers is not [true, false] || silence < duration / 2 || silence < BaselinePeriods * BusyPeriod
            || vitals.Components.Any(one => one.Health.State == HealthState.Blocked)) return null;
        // The application may have gone quiet by itself. The revision is at fault only if the old one still delivers.
        return await loadPrevious() is null && await MeasureBusyAsync(ConfirmationPeriods, cancel)
            ? $"the host delivered nothing for {Amount.Time(silence)}, and resumed with its previous configuration"
            : await loadNext();
    }

    private string? FindNewFault(HostVitals before, HostVitals now, bool isLast) => now.Components.Where(IsFaulty)
        .ExceptBy(before.Components.Where(IsFaulty).Select(one => one.Id), one => one.Id)
        .Where(one => isLast || time.GetUtcNow() - one.Health.Since >= UnhealthyMax)
        .Select(one => $"{one.Id} became unhealthy: {Advice.Of(one.Health.Message).Cause}").FirstOrDefault();

    /// <summary>A destination's health is that of its endpoints, unless the writers have none for it.</summary>
    private static bool IsFaulty(ComponentState component) => component.Health.State == HealthState.Unhealthy
        && (!IsDestination(component.Name)
            || component.Health.Message.Contains(DestinationMatch.NoWriter, StringComparison.Ordinal));

    private static bool IsDestination(string name) =>
        name is "loki.write" or "prometheus.remote_write"
        || name.StartsWith("otelcol.exporter.", StringComparison.Ordinal);

    private async Task<bool> MeasureBusyAsync(int periods, CancellationToken cancel)
    {
        for (var period = 0; period < periods; period++)
        {
            var before = read().SpooledBytes;
            await Task.Delay(BusyPeriod, time, cancel);
            if (read().SpooledBytes <= before) return false;
        }

        return true;
    }

    private sealed record Rejection(DateTimeOffset At, string Destination, string Reason, int Status);
}
