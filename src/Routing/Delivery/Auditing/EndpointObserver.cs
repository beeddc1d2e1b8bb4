using System.Collections.Concurrent;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>The result of asking an endpoint once about some hours.</summary>
/// <param name="Observations">The observations by hour. An hour is missing if its query failed or the time ran
/// out.</param>
internal sealed record EndpointLook(IReadOnlyDictionary<HourKey, HourObservation> Observations, bool IsInTime);

/// <summary>Does the I/O of an audit for one endpoint and tenant. It counts every hour, and reads the lines of those
/// that a count cannot settle.</summary>
/// <param name="coverage">Supplies the endpoint's former tenants, whose lines are also read. Null if there are
/// none.</param>
internal sealed class EndpointObserver(
    AuditReader reader, AuditScope scope, EndpointCoverage? coverage, TimeProvider time)
{
    /// <summary>If the older lines of an hour (<see cref="SentHour.Head"/>) exceed this number, they are normally
    /// counted instead of read. A busy stream then costs a few queries, whatever its rate.</summary>
    private const int HeadLinesMax = 5000;

    /// <summary>An hour with more lines is not read in full, unless the user passes <c>--lines</c> or the lines may be
    /// stored under a former tenant of the endpoint.</summary>
    private const int LinesMax = 500_000;

    public async Task<EndpointLook> LookAsync(IReadOnlyList<AuditedHour> hours, CancellationToken cancel)
    {
        var counts = await CountAsync(hours, cancel);
        var unread = hours
            .Where(hour => counts.Observations.TryGetValue(hour.Key, out var counted) && NeedsLines(hour, counted))
            .OrderByDescending(hour => hour.Key.Hour).ToList();
        var reads = await ReadAsync(unread, counts, cancel);

        var observations = counts.Observations.ExceptBy(unread.Select(hour => hour.Key), pair => pair.Key)
            .Concat(reads.Observations).ToDictionary();
        return new EndpointLook(observations, counts.IsInTime && reads.IsInTime);
    }

    /// <summary>Whether lines of the hour may still be in flight.</summary>
    public bool IsRecent(AuditedHour hour, Growth growth) =>
        growth.Lines > 0 || hour.Key.Hour >= StreamCount.HourOf(UnixNanoseconds.Of(time.GetUtcNow())) - 1;

    /// <returns>The time until which Loki may hide stored lines of the hour from queries; null if it hides
    /// none.</returns>
    public DateTimeOffset? FindHiddenUntil(AuditedHour hour) =>
        reader.ShowsAllStored ? null : hour.Sent.Late?.FindHiddenUntil(time.GetUtcNow());

    private async Task<EndpointLook> CountAsync(IReadOnlyList<AuditedHour> hours, CancellationToken cancel)
    {
        var answers = new ConcurrentDictionary<HourKey, long>();
        var isInTime = await scope.Queries.TryRunAsync([.. AuditReader.PlanCounts(hours)], async (query, token) =>
        {
            foreach (var (key, lines) in await reader.CountAsync(query, token)) answers[key] = lines;
        }, cancel);

        var counted = hours.Where(hour => answers.ContainsKey(hour.Key)).ToList();
        var growths = await MeasureGrowthAsync(counted);
        var observations = counted.ToDictionary(
            hour => hour.Key, hour => new HourObservation(answers[hour.Key], growths[hour.Key], hour.Observation));
        return new EndpointLook(observations, isInTime);
    }

    private bool NeedsLines(AuditedHour hour, HourObservation counted)
    {
        var byCount = AuditRules.Judge(hour.Sent, counted).Outcome;
        // Do not read the lines if Loki may still hide the missing ones from queries.
        if (byCount == HourOutcome.Shortfall && FindHiddenUntil(hour) is not null) return false;
        if (scope.ReadsAll || counted.Recount is not null) return true;
        if (byCount == HourOutcome.Equal) return false;

        var isTooLarge = counted.Counted > LinesMax && (hour.Sent.Head is null || counted.Growth.Lines == 0);
        return !isTooLarge || ListFormerTenants(hour).Count > 0;
    }

    private async Task<EndpointLook> ReadAsync(List<AuditedHour> hours, EndpointLook counts, CancellationToken cancel)
    {
        var answers = new ConcurrentDictionary<HourKey, HourObservation>();
        var isInTime = await scope.Queries.TryRunAsync(hours, async (hour, token) =>
        {
            var observation = await ReadHourAsync(hour, counts.Observations[hour.Key], token);
            if (observation is not null) answers[hour.Key] = observation;
        }, cancel);

        var read = hours.FindAll(hour => answers.GetValueOrDefault(hour.Key)?.Stored is not null);
        foreach (var (key, growth) in await MeasureGrowthAsync(read))
            answers[key] = answers[key] with { Growth = growth };
        return new EndpointLook(answers, isInTime);
    }

    /// <returns>The observation. It has only the count if the lines cannot be read, and is null if the recount
    /// failed.</returns>
    private async ValueTask<HourObservation?> ReadHourAsync(
        AuditedHour hour, HourObservation counted, CancellationToken cancel)
    {
        var formerTenants = ListFormerTenants(hour);
        var stored = await ReadLinesAsync(hour, counted.Growth, formerTenants, cancel);
        var isFormerTenantUnread = stored is null && formerTenants.Count > 0;
        if (isFormerTenantUnread) stored = await ReadLinesAsync(hour, counted.Growth, [], cancel);
        var read = counted with { Stored = stored, IsFormerTenantUnread = isFormerTenantUnread };
        var mayHaveGrown = IsRecent(hour, counted.Growth) || hour.Sent.NewestKnown > 0;
        if (stored is null || !mayHaveGrown) return read;

        var until = stored.Value.ShownUntil;
        var lines = await reader.CountUntilAsync(hour, until, cancel);
        return lines is null ? null : read with { Recount = new Recount(until, lines.Value) };
    }

    /// <returns>Null if some lines cannot be read.</returns>
    private async ValueTask<StoredHour?> ReadLinesAsync(
        AuditedHour hour, Growth growth, List<string> formerTenants, CancellationToken cancel)
    {
        var sent = hour.Sent;
        var stored = new StoredHour(sent);
        if (!scope.ReadsAll && formerTenants.Count == 0 && sent.Head?.Lines > HeadLinesMax)
        {
            // Only count these older lines. Read them if the count is too high, since the extra lines may be duplicates
            // or belong to other streams.
            var count = await reader.CountUntilAsync(hour, sent.HeadEnd, cancel);
            var mayHaveGrown = count <= sent.Head.Value.Lines + growth.InHead;
            if (mayHaveGrown || count > LinesMax) stored = stored.AddHeadCount(count!.Value);
        }

        return await reader.ReadAsync(hour, stored, isGrowing: growth.Lines > 0, formerTenants, cancel);
    }

    private async Task<Dictionary<HourKey, Growth>> MeasureGrowthAsync(List<AuditedHour> hours)
    {
        if (hours.Count == 0) return [];
        var counts = await scope.RecountAsync();
        return hours.ToDictionary(hour => hour.Key, hour => hour.Sent.MeasureGrowth(counts.Find(hour.Keys)));
    }

    private List<string> ListFormerTenants(AuditedHour hour) => [.. coverage?.GetFormerTenants(hour.Key.Hour) ?? []];
}
