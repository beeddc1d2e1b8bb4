using System.Collections.Concurrent;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>The result of asking an endpoint once about some hours.</summary>
/// <param name="Observations">An hour is missing if a query has failed or the time has run out.</param>
internal sealed record EndpointLook(IReadOnlyDictionary<HourKey, HourObservation> Observations, bool IsInTime);

/// <summary>Does the I/O of an audit for one endpoint and tenant. It counts every hour, and reads the lines of those
/// that a count cannot settle.</summary>
/// <param name="coverage">Lines are also read under its former tenants; null: there are none.</param>
internal sealed class EndpointObserver(
    AuditReader reader, AuditScope scope, EndpointCoverage? coverage, TimeProvider time)
{
    /// <summary>A larger head is only counted, so that a busy stream costs a few queries whatever its rate.</summary>
    private const int HeadLinesMax = 5000;

    /// <summary>A larger hour is read whole only on request.</summary>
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

    /// <summary>Whether lines of the hour can still be on their way.</summary>
    public bool IsRecent(AuditedHour hour, Growth growth) =>
        growth.Lines > 0 || hour.Key.Hour >= StreamCount.HourOf(UnixNanoseconds.Of(time.GetUtcNow())) - 1;

    /// <returns>Null if the endpoint shows all lines that it has stored of the hour.</returns>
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
        // Reading cannot tell more about lines that Loki does not show yet.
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

    /// <returns>Only the count if the lines cannot be read; null if the recount has failed.</returns>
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

    /// <returns>Null if they cannot all be read.</returns>
    private async ValueTask<StoredHour?> ReadLinesAsync(
        AuditedHour hour, Growth growth, List<string> formerTenants, CancellationToken cancel)
    {
        var sent = hour.Sent;
        var stored = new StoredHour(sent);
        if (!scope.ReadsAll && formerTenants.Count == 0 && sent.Head?.Lines > HeadLinesMax)
        {
            // A surplus is read, because it may consist of duplicates or belong to other streams.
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
