using System.Text;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Backends.Loki.Lookups;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>What the endpoints and tenants of one audit share.</summary>
/// <param name="Counts">At its start.</param>
/// <param name="ReadsAll">Compare the timestamps of every hour, and not only of those whose counts differ.</param>
internal sealed record AuditScope(FleetCounts Counts, bool ReadsAll, AuditQueries Queries)
{
    /// <summary>Asks the nodes again for the hours that can have grown.</summary>
    public Func<Task<FleetCounts>> RecountAsync { get; init; } = () => Task.FromResult(Counts);

    /// <summary>Gives the lines that are on their way time to arrive.</summary>
    public Func<Task> PauseAsync { get; init; } = () => Task.CompletedTask;
}

/// <summary>Compares what an endpoint has with what it was sent, by stream and hour.</summary>
/// <remarks>An hour passes by its count if it has not grown meanwhile. Otherwise its lines are read, and
/// <see cref="AuditRules"/> decides.</remarks>
/// <param name="tenant">As the lines name it; "": the endpoint's own.</param>
/// <seealso href="docs/decisions/0043-accounts-beyond-a-node.md"/>
public sealed class EndpointAudit(string destination, EndpointSettings endpoint, string tenant)
{
    /// <summary>Lines that are on their way are lacking at first, so recent hours are compared again.</summary>
    private const int LooksMax = 4;

    /// <summary>A larger head is only counted, so that a busy stream costs a few queries whatever its rate.</summary>
    private const int HeadLinesMax = 5000;

    /// <summary>A larger hour is read whole only on request.</summary>
    private const int LinesMax = 500_000;

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Lacking lines are also looked for under its former tenants; null: there are none.</summary>
    internal EndpointCoverage? Coverage { get; init; }

    /// <summary>Lines that departed hosts have delivered to unknown streams. They explain as large a surplus.</summary>
    internal long DepartedLines { get; init; }

    /// <param name="streams">Of the destination and tenant.</param>
    /// <param name="from">The first hour, as <see cref="StreamCount.HourOf"/> gives it.</param>
    /// <param name="to">The last one.</param>
    /// <param name="readsAll">Read the lines of every hour: then a line that was lost where another was doubled is
    /// found, too.</param>
    public async ValueTask<AuditResult> CompareAsync(
        IReadOnlyList<CountedStream> streams, int from, int to, bool readsAll, CancellationToken cancel)
    {
        using var queries = new AuditQueries(deadline: CancellationToken.None);
        var counts = new FleetCounts(new Dictionary<string, StreamCounts> { [""] = new(streams, Others: 0) });
        var hours = counts.Hours.Where(key => key.Hour >= from && key.Hour <= to);
        return await CompareAsync(hours, new AuditScope(counts, readsAll, queries), cancel);
    }

    /// <summary>The same, as one part of a larger audit.</summary>
    internal async ValueTask<AuditResult> CompareAsync(
        IEnumerable<HourKey> keys, AuditScope scope, CancellationToken cancel)
    {
        var reader = new AuditReader(endpoint, tenant);
        var hours = ListHours(keys, scope.Counts);
        var pending = hours;
        var isInTime = await TryLookAsync(pending, reader, scope, cancel);
        for (var look = 1; look < LooksMax; look++)
        {
            pending = pending.FindAll(IsUnsettled);
            if (pending.Count == 0) break;

            // Only the last look counts, because an earlier one may have missed the lines that were on their way.
            var open = pending.FindAll(hour => hour.Verdict?.Outcome == HourOutcome.Open && !hour.MayBeDoubled);
            foreach (var hour in pending) hour.Verdict = null;
            if (!isInTime || reader.Problem.Length > 0) break;

            // A later count has another last slot, and edges from nodes that had none.
            var counts = open.Count > 0 ? await scope.RecountAsync() : scope.Counts;
            foreach (var hour in open) hour.Sent = counts.Find(hour.Key) ?? hour.Sent;
            await scope.PauseAsync();
            isInTime = await TryLookAsync(pending, reader, scope, cancel);
        }

        var summary = new AuditSummary(hours, scope.ReadsAll, DepartedLines, endpoint.Lookup!.SharesServer);
        var findings = summary.Differing.Select(hour => CreateFinding(hour, reader));
        return new AuditResult([.. findings], summary.Lines, string.Join("; ", summary.ListProblems(reader.Problem)))
        {
            OverdueLines = isInTime ? 0 : hours.Where(hour => hour.Verdict is null).Sum(hour => hour.Sent.All.Lines),
            CountedLines = summary.CountedLines, OpenLines = summary.OpenLines, SharedLines = summary.SharedLines,
            Hours = hours,
        };
    }

    private static List<AuditedHour> ListHours(IEnumerable<HourKey> keys, FleetCounts counts)
    {
        var streams = new Dictionary<DoubtfulStream, IEnumerable<HourKey>>();
        foreach (var stream in keys.GroupBy(key => key.Labels))
        {
            var names = DoubtfulStream.Parse(Encoding.UTF8.GetBytes(stream.Key));
            if (names is not null) streams[names] = stream;
        }

        var all = streams.Keys.SelectMany(names => names.Labels.Keys).Distinct().Order(StringComparer.Ordinal).ToList();
        var hours = new List<AuditedHour>();
        foreach (var (names, own) in streams)
        {
            var absent = string.Concat(all.Except(names.Labels.Keys).Select(name => $",{name}=\"\""));
            hours.AddRange(own.Select(key => new AuditedHour(key, names, absent, counts.Find(key)!)));
        }

        return hours;
    }

    private static async Task MeasureGrowthAsync(List<AuditedHour> hours, AuditScope scope)
    {
        if (hours.Count == 0) return;
        var counts = await scope.RecountAsync();
        foreach (var hour in hours) hour.Growth = hour.Sent.MeasureGrowth(counts.Find(hour.Key));
    }

    /// <summary>Gives each hour a verdict, unless a query fails.</summary>
    /// <returns>False if the time has run out.</returns>
    private async Task<bool> TryLookAsync(
        List<AuditedHour> hours, AuditReader reader, AuditScope scope, CancellationToken cancel)
    {
        foreach (var hour in hours)
        {
            hour.Counted = null;
            hour.Stored = null;
        }

        var isInTime = await scope.Queries.TryRunAsync([.. AuditReader.PlanCounts(hours)], reader.CountAsync, cancel);
        var counted = hours.FindAll(hour => hour.Counted is not null);
        await MeasureGrowthAsync(counted, scope);
        var unread = new List<AuditedHour>();
        foreach (var hour in counted.OrderByDescending(hour => hour.Key.Hour))
        {
            var verdict = AuditRules.DecideByCount(hour.Sent, hour.Counted!.Value, hour.Growth);
            if (NeedsLines(hour, verdict, reader, scope.ReadsAll)) unread.Add(hour);
            else hour.Verdict = verdict;
        }

        isInTime &= await scope.Queries.TryRunAsync(
            unread, (hour, token) => ReadAsync(hour, reader, scope.ReadsAll, token), cancel);
        var read = unread.FindAll(hour => hour.Stored is not null);
        await MeasureGrowthAsync(read, scope);
        foreach (var hour in read)
        {
            var verdict = AuditRules.Decide(hour.Sent, hour.Stored!, hour.Growth);
            var isUnproven = verdict.Outcome == HourOutcome.Equal && hour.MayBeDoubled;
            hour.Verdict = isUnproven ? new(HourOutcome.Open, 0) : verdict;
        }

        return isInTime;
    }

    private bool NeedsLines(AuditedHour hour, HourVerdict byCount, AuditReader reader, bool readsAll)
    {
        // Reading cannot tell more about lines that Loki does not show yet.
        if (byCount.Outcome == HourOutcome.Shortfall && FindHiddenUntil(hour, reader) is not null) return false;
        if (readsAll || hour.Recounted != default) return true;
        if (byCount.Outcome == HourOutcome.Equal) return false;

        var isTooLarge = hour.Counted > LinesMax && (hour.Sent.Head is null || hour.Growth.Lines == 0);
        return !isTooLarge || ListFormerTenants(hour).Count > 0;
    }

    private async ValueTask ReadAsync(AuditedHour hour, AuditReader reader, bool readsAll, CancellationToken cancel)
    {
        var former = ListFormerTenants(hour);
        var stored = await ReadLinesAsync(hour, former, reader, readsAll, cancel);
        hour.IsFormerTenantUnread = stored is null && former.Count > 0;
        if (hour.IsFormerTenantUnread) stored = await ReadLinesAsync(hour, [], reader, readsAll, cancel);
        if (stored is null)
        {
            hour.Verdict = AuditRules.DecideByCount(hour.Sent, hour.Counted!.Value, hour.Growth);
            return;
        }

        // Lines keep arriving. So only a count from before the read proves duplicates, and only one from after it
        // rules them out.
        var doubled = hour.Growth.Lines == 0 ? hour.Counted!.Value - stored.ShownInAll : 0;
        if (hour.Recounted.Until == stored.ShownUntil) doubled = Math.Max(doubled, hour.Recounted.Lines - stored.Shown);
        hour.Doubled = Math.Max(doubled, 0);
        if (IsRecent(hour) || hour.Sent.NewestKnown > 0)
        {
            var count = await reader.CountUntilAsync(hour, stored.ShownUntil, cancel);
            if (count is null) return;
            hour.Recounted = (stored.ShownUntil, count.Value);
        }

        hour.Stored = stored;
    }

    /// <returns>Null if they cannot all be read.</returns>
    private static async ValueTask<StoredHour?> ReadLinesAsync(
        AuditedHour hour, List<string> formerTenants, AuditReader reader, bool readsAll, CancellationToken cancel)
    {
        var sent = hour.Sent;
        var stored = new StoredHour(sent);
        if (!readsAll && formerTenants.Count == 0 && sent.Head?.Lines > HeadLinesMax)
        {
            // A surplus is read, because it may consist of duplicates or belong to other streams.
            var count = await reader.CountUntilAsync(hour, sent.HeadEnd, cancel);
            var mayHaveGrown = count <= sent.Head.Value.Lines + hour.Growth.InHead;
            if (mayHaveGrown || count > LinesMax) stored.AddHeadCount(count!.Value);
        }

        var after = stored.IsCountOnly ? sent.HeadEnd : sent.Start;
        return await reader.TryReadAsync(hour, after, formerTenants, stored, cancel) ? stored : null;
    }

    private List<string> ListFormerTenants(AuditedHour hour) => [.. Coverage?.GetFormerTenants(hour.Key.Hour) ?? []];

    private bool IsRecent(AuditedHour hour) =>
        hour.Growth.Lines > 0 || hour.Key.Hour >= StreamCount.HourOf(UnixNanoseconds.Of(Time.GetUtcNow())) - 1;

    private bool IsUnsettled(AuditedHour hour) => hour.Verdict?.Outcome switch
    {
        HourOutcome.Open => true,
        HourOutcome.Shortfall => IsRecent(hour),
        HourOutcome.Altered => hour.Growth.Lines > 0,
        HourOutcome.Surplus => hour.MayBeDoubled,
        _ => false,
    };

    private DateTimeOffset? FindHiddenUntil(AuditedHour hour, AuditReader reader) =>
        reader.ShowsAllStored ? null : hour.Sent.Late?.FindHiddenUntil(Time.GetUtcNow());

    private AuditFinding CreateFinding(AuditedHour hour, AuditReader reader)
    {
        var lacking = hour.Verdict?.Outcome == HourOutcome.Shortfall ? hour.Verdict.Value.Lines : 0;
        var hiddenUntil = lacking == 0 ? null : FindHiddenUntil(hour, reader);

        // Lines that were counted, and hidden before they were read, look like duplicates.
        return new AuditFinding(
            destination, endpoint.Host, endpoint.ResolveTenant(tenant), hour.Key.Labels,
            UnixNanoseconds.ToTime(hour.Sent.Start), hour.Sent.All.Lines, lacking,
            Doubled: hiddenUntil is null ? hour.Doubled : 0)
        {
            HiddenUntil = hiddenUntil, IsFormerTenantUnread = hour.IsFormerTenantUnread,
        };
    }
}
