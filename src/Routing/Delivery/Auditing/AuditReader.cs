using Weir.Protocol.Checksums;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>Asks one endpoint for the counts and lines of one tenant. Thread-safe.</summary>
/// <param name="tenant">The tenant of the lines; empty for the endpoint's default tenant.</param>
internal sealed class AuditReader(EndpointSettings endpoint, string tenant)
{
    /// <summary>The most streams in one query. By default, Loki returns at most 500 series.</summary>
    private const int StreamsMax = 100;

    /// <summary>The longest time range of one query. By default, Loki rejects ranges above 30 days and an
    /// hour.</summary>
    private const int HoursMax = 30 * 24;

    /// <summary>Lines per page. Loki allows 5,000 by default, but some servers are configured with a lower
    /// limit.</summary>
    private const int PageLines = 1000;

    private const int AnswerBytesMax = 64 * 1024 * 1024;
    private const int HourSeconds = 3600;

    /// <summary>The filter that leaves out all pieces of a split line except the first.</summary>
    private const string WholeLines = $" | {SplitLines.PartName}=\"\"";

    private readonly string _tenant = endpoint.ResolveTenant(tenant);
    private volatile bool _showsAllStored;
    private volatile string _problem = "";

    /// <summary>Whether the endpoint's queries return all stored lines at once, even those with old
    /// timestamps.</summary>
    public bool ShowsAllStored => _showsAllStored;

    /// <summary>Why a query of the audited tenant has failed; "" if none has. Failed queries of the endpoint's former
    /// tenants are not recorded here.</summary>
    public string Problem => _problem;

    public static IEnumerable<CountQuery> PlanCounts(IEnumerable<AuditedHour> all)
    {
        var byStream = all.ToLookup(hour => hour.Stream.Names);
        var parts = byStream.GroupBy(own => (own.Key.Signature, own.First().Stream.Exclusions), own => own.Key)
            .SelectMany(same => same.Chunk(StreamsMax));
        foreach (var (selector, asked) in parts.SelectMany(StreamSelectors.Of))
        {
            var hours = asked.SelectMany(names => byStream[names]).ToList();
            foreach (var (first, last) in SpansOf(hours.Select(hour => hour.Key.Hour)))
            {
                var within = hours.FindAll(hour => hour.Key.Hour >= first && hour.Key.Hour <= last);
                yield return new CountQuery(hours[0].Stream.Narrow(selector) + WholeLines, first, last, within);
            }
        }
    }

    /// <returns>The line count of each hour; empty if this query or an earlier one has failed.</returns>
    public async ValueTask<Dictionary<HourKey, long>> CountAsync(CountQuery query, CancellationToken cancel)
    {
        if (_problem.Length > 0) return [];
        var (selector, from, to, hours) = query;
        string[] names = [.. hours[0].Stream.Names.Labels.Keys];
        var text = $"sum by ({string.Join(',', names)}) (count_over_time({selector}[1h]))";
        var request = new LogPageQuery(text, EndOf(from), EndOf(to), Limit: 0, AnswerBytesMax);
        var series = await AskAsync(request with { Step = TimeSpan.FromHours(1) }, _tenant, StoredCounts.Read, cancel);
        if (series is null) return [];

        var counts = hours.ToDictionary(hour => hour.Key, _ => 0L);
        var known = hours.ToLookup(hour => KeyOf(hour.Stream.Names.Labels));
        foreach (var (labels, values) in series)
        {
            var byHour = values.ToLookup(value => value.Key / HourSeconds - 1, value => value.Value);
            foreach (var hour in known[KeyOf(labels)]) counts[hour.Key] = byHour[hour.Key.Hour].LastOrDefault();
        }

        return counts;

        string KeyOf(IReadOnlyDictionary<string, string> labels) =>
            string.Join('\n', names.Select(name => labels.GetValueOrDefault(name, "")));
    }

    /// <summary>Counts a stream's lines from the start of the hour up to <paramref name="until"/>.</summary>
    /// <param name="until">Unix nanoseconds, at a whole second.</param>
    /// <returns>Null if the query has failed.</returns>
    public async ValueTask<long?> CountUntilAsync(AuditedHour hour, long until, CancellationToken cancel)
    {
        var seconds = (until - hour.Sent.Start) / UnixNanoseconds.PerSecond;
        var text = $"sum by ({hour.Stream.Names.Signature}) (count_over_time({Select(hour)}[{seconds}s]))";
        var request = new LogPageQuery(text, until, until, Limit: 0, AnswerBytesMax) { Step = TimeSpan.FromSeconds(1) };
        var series = await AskAsync(request, _tenant, StoredCounts.Read, cancel);
        return series?.Sum(found => found.Values.GetValueOrDefault(until / UnixNanoseconds.PerSecond));
    }

    /// <summary>Reads the lines of an hour page by page. The endpoint returns only one copy of a duplicated
    /// line.</summary>
    /// <param name="stored">The sums to add the lines to. They are usually empty. If they already have the endpoint's
    /// count of the older lines (<see cref="SentHour.Head"/>), reading starts after those lines.</param>
    /// <param name="isGrowing">True if the hour still receives lines. Reading then stops after the last line that can
    /// be compared with the sent lines.</param>
    /// <param name="formerTenants">Tenants that are read in addition to the current one.</param>
    /// <returns>Null if the lines cannot all be read.</returns>
    public async ValueTask<StoredHour?> ReadAsync(
        AuditedHour hour, StoredHour stored, bool isGrowing, IReadOnlyList<string> formerTenants,
        CancellationToken cancel)
    {
        var after = stored.IsCountOnly ? hour.Sent.HeadEnd : hour.Sent.Start;
        var selector = Select(hour);
        var end = hour.Sent.End + 1;
        for (var from = after + 1; from < end;)
        {
            // Deduplicate across tenants, because a Loki without authentication returns the same lines for each.
            var lines = new Dictionary<ShownLine, bool>();
            var until = end;
            foreach (var tenantId in formerTenants.Prepend(_tenant))
            {
                var request = new LogPageQuery(selector, from, end, PageLines, AnswerBytesMax);
                var page = await AskAsync(request, tenantId, StoredEntries.Read, cancel);
                if (page is null) return null;
                if (page.Count >= PageLines) until = Math.Min(until, page.Until);
                foreach (var line in ListLines(hour.Stream.Names, page)) lines.TryAdd(line, tenantId == _tenant);
            }

            // The next page starts at this page's last timestamp, so paging cannot advance if a full page has only one
            // timestamp.
            if (until <= from) return null;
            foreach (var (line, isCurrent) in lines.OrderBy(pair => pair.Key.Timestamp))
                if (line.Timestamp < until) stored = stored.Add(line.Timestamp, line.IsOwn, isCurrent);
            from = until;
            if (isGrowing && stored.IsComplete(from)) break;
        }

        return stored;
    }

    private static IEnumerable<ShownLine> ListLines(DoubtfulStream names, StoredEntries page)
    {
        var more = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var found in page.Streams)
        {
            var isOwn = names.IsNamedBy(found.Labels, more) && (more.Count == 0 || !page.IsCategorized);
            var labels = more.Values.Aggregate(Fnv1a.Start, (hash, value) => Fnv1a.Add(hash, value));
            foreach (var entry in found.Entries)
            {
                var metadata = entry.Metadata.Values.Aggregate(labels, (hash, value) => Fnv1a.Add(hash, value));
                yield return new ShownLine(entry.Timestamp, Fnv1a.Add(metadata, entry.Line), isOwn);
            }
        }
    }

    private static string Select(AuditedHour hour) =>
        hour.Stream.Narrow(StreamSelectors.Of([hour.Stream.Names])[0].Selector) + WholeLines;

    /// <summary>Groups hours into as few time ranges as Loki's limit on the query length allows.</summary>
    private static IEnumerable<(int First, int Last)> SpansOf(IEnumerable<int> hours)
    {
        var (first, last) = (-1, -1);
        foreach (var hour in hours.Distinct().Order())
        {
            if (first >= 0 && hour - first > HoursMax)
            {
                yield return (first, last);
                first = -1;
            }

            (first, last) = (first < 0 ? hour : first, hour);
        }

        if (first >= 0) yield return (first, last);
    }

    /// <summary>The last instant of an hour.</summary>
    private static long EndOf(int hour) => (hour + 1) * StreamCount.HourNanoseconds;

    private async ValueTask<T?> AskAsync<T>(
        LogPageQuery request, string tenantId, Func<ReadOnlyMemory<byte>, T?> parse, CancellationToken cancel)
        where T : class
    {
        var answer = await endpoint.Lookup!.Query.QueryAsync(request, tenantId, cancel);
        var result = answer is { Outcome: QueryOutcome.Answered, Status: 200 } ? parse(answer.Body) : null;
        if (result is not null) _showsAllStored = answer.ShowsAllStored;
        else if (tenantId == _tenant) _problem = DescribeFailure(answer);
        return result;
    }

    private string DescribeFailure(in QueryAnswer answer)
    {
        if (answer.Outcome == QueryOutcome.Failed && endpoint.GetRule(tenant) == TenantRule.Hold)
            return $"{answer.Detail}; give the endpoint a valid entry for it, as a tenant block or in tenants_file";
        if (answer.Failure == EndpointFaults.Timeout)
            return $"{answer.Detail}; if Loki is slow, raise the endpoint's remote_timeout (Promtail: timeout)";
        if (answer.Outcome is QueryOutcome.Failed or QueryOutcome.Unreachable)
            return $"{answer.Detail}; not all lines were compared, so run the audit again when queries reach Loki";
        if (answer.Outcome != QueryOutcome.Answered) return answer.Detail;

        var returned = $"the endpoint returned {answer.Status}: {LaneErrors.Describe(status: 0, answer.Detail)}";
        return answer.Status switch
        {
            200 => "the response is not a Loki query result",
            401 or 403 => $"{returned}; the audit needs permission to read logs (in Grafana Cloud, the scope "
                + "logs:read): grant it to the endpoint's credentials or, in Alloy syntax, put others in the "
                + "endpoint's reconcile block",
            404 or 405 => $"{returned}; this address does not serve queries: in Alloy syntax, give the endpoint a "
                + "reconcile block with the url of Loki's /loki/api/v1/query_range",
            _ => returned,
        };
    }

    public sealed record CountQuery(string Selector, int From, int To, List<AuditedHour> Hours);

    /// <param name="Content">A hash of the line's text, labels and structured metadata.</param>
    private readonly record struct ShownLine(long Timestamp, ulong Content, bool IsOwn);
}
