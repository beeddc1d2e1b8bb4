using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>The state that all endpoints and tenants of one audit share.</summary>
/// <param name="Counts">The nodes' stream counts at the start of the audit.</param>
/// <param name="ReadsAll">Whether to compare the timestamps of every hour, and not only of hours whose counts
/// differ.</param>
internal sealed record AuditScope(FleetCounts Counts, bool ReadsAll, AuditQueries Queries)
{
    /// <summary>Fetches new counts from the nodes, for the hours that may have received more lines.</summary>
    public Func<Task<FleetCounts>> RecountAsync { get; init; } = () => Task.FromResult(Counts);

    /// <summary>Waits so that lines in flight can arrive at the endpoint.</summary>
    public Func<Task> PauseAsync { get; init; } = () => Task.CompletedTask;
}

/// <summary>Compares the lines that an endpoint has stored with the lines that were sent to it, by stream and
/// hour.</summary>
/// <remarks><see cref="EndpointObserver"/> asks the endpoint, <see cref="AuditRules"/> judges each hour, and this
/// class repeats both for the hours that are unsettled.</remarks>
/// <param name="tenant">The tenant of the lines; empty for the endpoint's default tenant.</param>
/// <seealso href="docs/decisions/0043-accounts-beyond-a-node.md"/>
public sealed class EndpointAudit(string destination, EndpointSettings endpoint, string tenant)
{
    /// <summary>The most rounds of queries. Lines in flight are missing at first, so recent hours are compared
    /// again.</summary>
    private const int LooksMax = 4;

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Supplies the endpoint's former tenants, under which missing lines are also searched. Null if there are
    /// none.</summary>
    internal EndpointCoverage? Coverage { get; init; }

    /// <summary>Lines that departed hosts delivered to unknown streams. They explain a surplus of up to this
    /// size.</summary>
    internal long DepartedLines { get; init; }

    /// <param name="streams">The counted streams of this destination and tenant.</param>
    /// <param name="from">The first hour, as <see cref="StreamCount.HourOf"/> gives it.</param>
    /// <param name="to">The last hour, inclusive.</param>
    /// <param name="readsAll">Whether to read the lines of every hour. This also finds a lost line that a duplicate of
    /// another line hides from the count.</param>
    public async ValueTask<AuditResult> CompareAsync(
        IReadOnlyList<CountedStream> streams, int from, int to, bool readsAll, CancellationToken cancel)
    {
        using var queries = new AuditQueries(deadline: CancellationToken.None);
        var counts = new FleetCounts(new Dictionary<string, StreamCounts> { [""] = new(streams, Others: 0) });
        var hours = counts.Hours.Where(key => key.Hour >= from && key.Hour <= to);
        return await CompareAsync(hours, new AuditScope(counts, readsAll, queries), cancel);
    }

    /// <summary>Compares the given hours as one part of a larger audit.</summary>
    internal async ValueTask<AuditResult> CompareAsync(
        IEnumerable<HourKey> keys, AuditScope scope, CancellationToken cancel)
    {
        var reader = new AuditReader(endpoint, tenant);
        var observer = new EndpointObserver(reader, scope, Coverage, Time);
        var settled = new List<AuditedHour>();
        var pending = AuditedStreams.ListHours(keys, scope.Counts);
        var isInTime = true;
        for (var looks = 1; pending.Count > 0; looks++)
        {
            var look = await observer.LookAsync(pending, cancel);
            isInTime = look.IsInTime;
            var byState = pending
                .Select(hour => hour with { Observation = look.Observations.GetValueOrDefault(hour.Key) })
                .ToLookup(hour => looks < LooksMax && IsUnsettled(hour, observer));
            settled.AddRange(byState[false]);
            pending = [.. byState[true]];
            if (pending.Count == 0 || !isInTime || reader.Problem.Length > 0) break;

            pending = await RenewOpenHoursAsync(pending, scope);
            await scope.PauseAsync();
        }

        // Hours that still needed another query count as not compared, because their missing lines may be in flight.
        var hours = settled.Concat(pending.Select(hour => hour with { Observation = null }))
            .OrderBy(hour => hour.Key.Hour).ToList();
        var summary = new AuditSummary(hours, scope.ReadsAll, DepartedLines, endpoint.Lookup!.SharesServer);
        var findings = summary.Differing.Select(hour => CreateFinding(hour, observer));
        var unparsable = AuditedStreams.DescribeUnparsable(keys, scope.Counts);
        var problems = summary.ListProblems(reader.Problem).Concat(unparsable);
        return new AuditResult([.. findings], summary.Lines, string.Join("; ", problems))
        {
            OverdueLines = isInTime ? 0 : hours.Where(hour => hour.Verdict is null).Sum(hour => hour.Sent.All.Lines),
            CountedLines = summary.CountedLines, OpenLines = summary.OpenLines, SharedLines = summary.SharedLines,
            Hours = hours,
        };
    }

    private static bool IsUnsettled(AuditedHour hour, EndpointObserver observer)
    {
        if (hour.Verdict is not { } verdict) return false;
        var growth = hour.Observation!.Growth;
        return verdict.Outcome switch
        {
            HourOutcome.Open => true,
            HourOutcome.Shortfall => observer.IsRecent(hour, growth),
            HourOutcome.Altered => growth.Lines > 0,
            HourOutcome.Surplus => verdict.MayBeDoubled,
            _ => false,
        };
    }

    /// <summary>Fetches new counts from the nodes for the hours whose lines could not be told apart from later lines. A
    /// later count ends at a different time, so it may allow the comparison.</summary>
    private static async Task<List<AuditedHour>> RenewOpenHoursAsync(List<AuditedHour> hours, AuditScope scope)
    {
        if (!hours.Exists(IsOpen)) return hours;
        var counts = await scope.RecountAsync();
        return hours.ConvertAll(hour => IsOpen(hour) ? hour with { Sent = counts.Find(hour.Keys) ?? hour.Sent } : hour);

        // Hours with possible duplicates keep their counts, because the same lines must be read again to check them.
        static bool IsOpen(AuditedHour hour) => hour.Verdict is { Outcome: HourOutcome.Open, MayBeDoubled: false };
    }

    private AuditFinding CreateFinding(AuditedHour hour, EndpointObserver observer)
    {
        var verdict = hour.Verdict!.Value;
        var lacking = verdict.Outcome == HourOutcome.Shortfall ? verdict.Lines : 0;
        var hiddenUntil = lacking == 0 ? null : observer.FindHiddenUntil(hour);

        // Report no duplicates while Loki may hide stored lines from queries. A line that Loki first counted and then
        // did not return would look like a duplicate.
        return new AuditFinding(
            destination, endpoint.Host, endpoint.ResolveTenant(tenant), hour.Key.Labels,
            UnixNanoseconds.ToTime(hour.Sent.Start), hour.Sent.All.Lines, lacking,
            Doubled: hiddenUntil is null ? verdict.Doubled : 0)
        {
            HiddenUntil = hiddenUntil, IsFormerTenantUnread = hour.Observation!.IsFormerTenantUnread,
            Keys = hour.Keys,
        };
    }
}
