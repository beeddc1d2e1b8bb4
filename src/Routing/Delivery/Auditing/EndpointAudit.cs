using System.Text;
using Weir.Protocol.Checksums;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Backends.Loki.Lookups;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>Compares what an endpoint has with what it was sent, by stream and hour.</summary>
/// <remarks>First by count. Of an hour whose count differs the lines are read, because a line that is lacking and one
/// that is doubled make no difference together. Lines of other senders count neither way.</remarks>
/// <param name="tenant">As the lines name it; "": the endpoint's own.</param>
/// <seealso href="docs/decisions/0043-accounts-beyond-a-node.md"/>
public sealed class EndpointAudit(string destination, EndpointSettings endpoint, string tenant)
{
    /// <summary>Streams in one query: Loki answers 500 series by default.</summary>
    private const int StreamsMax = 100;

    /// <summary>Hours from the first to the last of one query: Loki refuses more than 30 days and an hour by
    /// default.</summary>
    private const int HoursMax = 30 * 24;

    /// <summary>Lines of a page; Loki allows 5,000 by default, and some are told to allow less.</summary>
    private const int PageLines = 1000;

    /// <summary>Lines of a stream that are read for one hour; beyond, the counts alone tell.</summary>
    private const int LinesMax = 500_000;

    private const int AnswerBytesMax = 64 * 1024 * 1024;
    private const int HourSeconds = 3600;

    private readonly string _tenant = tenant.Length > 0 ? tenant : endpoint.TenantId;
    private volatile bool _showsAllStored;

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Lacking lines are also looked for under its former tenants; null: there are none.</summary>
    internal EndpointCoverage? Coverage { get; init; }

    /// <summary>Lines that departed hosts have delivered to unknown streams. Where only counts can be compared, a
    /// surplus of up to this many is no evidence of duplicates.</summary>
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
        return await CompareAsync(streams, from, to, readsAll, queries, cancel);
    }

    /// <summary>The same, as one part of a larger audit.</summary>
    internal async ValueTask<AuditResult> CompareAsync(
        IReadOnlyList<CountedStream> streams, int from, int to, bool readsAll, AuditQueries queries,
        CancellationToken cancel)
    {
        var counts = PlanCounts(streams, from, to).ToList();
        string? problem = null;
        var isInTime = await queries.TryRunAsync(counts, async (count, token) =>
        {
            // An endpoint that fails is not asked again.
            if (Volatile.Read(ref problem) is not null) return;
            var failure = await CountAsync(count, token);
            if (failure.Length > 0) Volatile.Write(ref problem, failure);
        }, cancel);

        var hours = counts.SelectMany(count => count.Hours).ToList();
        foreach (var hour in hours.Where(hour => hour.State == HourState.Counted)) CompareCounts(hour, readsAll);
        var unread = hours.Where(hour => hour.State == HourState.Counted).OrderByDescending(hour => hour.Sent.Hour);
        isInTime &= await queries.TryRunAsync(unread.ToList(), async (hour, token) =>
        {
            hour.Finding = await LookAsync(hour, token);
            hour.State = HourState.Compared;
        }, cancel);

        var lines = hours.Where(hour => hour.State == HourState.Compared).Sum(hour => hour.Sent.Entries);
        return new AuditResult([.. hours.Select(hour => hour.Finding).OfType<AuditFinding>()], lines, problem ?? "")
        {
            OverdueLines = isInTime ? 0 : hours.Sum(hour => hour.Sent.Entries) - lines,
        };
    }

    private static IEnumerable<CountQuery> PlanCounts(IReadOnlyList<CountedStream> streams, int from, int to)
    {
        var parsed = new Dictionary<DoubtfulStream, CountedStream>();
        foreach (var stream in streams)
        {
            var names = DoubtfulStream.Parse(Encoding.UTF8.GetBytes(stream.Labels));
            if (names is not null) parsed[names] = stream;
        }

        string[] all = [.. parsed.Keys.SelectMany(names => names.Labels.Keys).Distinct().Order(StringComparer.Ordinal)];
        var parts = parsed.Keys.GroupBy(names => names.Signature).SelectMany(same => same.Chunk(StreamsMax));
        foreach (var (selector, asked) in parts.SelectMany(StreamSelectors.Of))
        {
            // Streams with a label more are others.
            var absent = string.Concat(all.Except(asked[0].Labels.Keys).Select(name => $",{name}=\"\""));
            var hours = asked.SelectMany(names => parsed[names].Hours
                .Where(hour => hour.Hour >= from && hour.Hour <= to)
                .Select(hour => new AuditedHour(parsed[names].Labels, names, absent, hour))).ToList();
            foreach (var (first, last) in SpansOf(hours.Select(hour => hour.Sent.Hour)))
            {
                var within = hours.FindAll(hour => hour.Sent.Hour >= first && hour.Sent.Hour <= last);
                yield return new CountQuery(With(absent, selector), first, last, within);
            }
        }
    }

    /// <summary>Concludes an hour whose lines need not be read.</summary>
    private void CompareCounts(AuditedHour hour, bool readsAll)
    {
        var lacking = hour.Sent.Entries - hour.Stored;
        // Reading cannot tell more about lines that Loki does not show yet.
        if (lacking > 0 && FindHiddenUntil(hour) is not null) hour.Finding = CreateFinding(hour, lacking, doubled: 0);
        else if (lacking != 0 || readsAll) return;
        hour.State = HourState.Compared;
    }

    private DateTimeOffset? FindHiddenUntil(AuditedHour hour) =>
        _showsAllStored ? null : hour.Sent.Late?.FindHiddenUntil(Time.GetUtcNow());

    private AuditFinding CreateFinding(AuditedHour hour, long lacking, long doubled)
    {
        var beginning = UnixNanoseconds.ToTime(hour.Sent.Hour * StreamCount.HourNanoseconds);
        var hiddenUntil = lacking == 0 ? null : FindHiddenUntil(hour);

        // Lines that were counted, and hidden before they were read, look like duplicates.
        if (hiddenUntil is not null) doubled = 0;
        return new AuditFinding(
            destination, endpoint.Host, _tenant, hour.Labels, beginning, hour.Sent.Entries, lacking, doubled)
        {
            HiddenUntil = hiddenUntil,
        };
    }

    private static string With(string absent, string selector) => selector.Insert(selector.Length - 1, absent);

    /// <summary>The hours that there is something of, in as few queries as an endpoint takes.</summary>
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

    /// <returns>What went wrong; "" for nothing.</returns>
    private async ValueTask<string> CountAsync(CountQuery query, CancellationToken cancel)
    {
        var (selector, from, to, hours) = query;
        string[] names = [.. hours[0].Names.Labels.Keys];
        var answer = await endpoint.Lookup!.Query.QueryAsync(
            new LogPageQuery(
                $"sum by ({string.Join(',', names)}) (count_over_time({selector}[1h]))",
                EndOf(from), EndOf(to), Limit: 0, AnswerBytesMax) { Step = TimeSpan.FromHours(1) },
            _tenant, cancel);
        if (answer.Outcome == QueryOutcome.Failed && endpoint.GetRule(tenant) == TenantRule.Hold)
            return $"{answer.Detail}; give the endpoint a valid entry for it, as a tenant block or in tenants_file";
        if (answer.Failure == EndpointFaults.Timeout)
            return $"{answer.Detail}; if Loki is slow, raise the endpoint's remote_timeout (Promtail: timeout)";
        if (answer.Outcome is QueryOutcome.Failed or QueryOutcome.Unreachable)
            return $"{answer.Detail}; not all lines were compared, so run the audit again when queries reach Loki";
        if (answer.Status is 401 or 403)
        {
            return $"the endpoint returned {answer.Status}: {answer.Detail.Trim()}; the audit needs permission to read "
                + "logs (in Grafana Cloud, the scope logs:read): grant it to the endpoint's credentials or, in Alloy "
                + "syntax, put others in the endpoint's reconcile block";
        }

        if (answer is not { Outcome: QueryOutcome.Answered, Status: 200 })
        {
            return answer.Outcome == QueryOutcome.Answered
                ? $"the endpoint returned {answer.Status}: {answer.Detail.Trim()}" : answer.Detail;
        }

        if (StoredCounts.Read(answer.Body) is not { } series) return "the response is not a Loki query result";
        _showsAllStored = answer.ShowsAllStored;
        var known = hours.ToLookup(hour => KeyOf(hour.Names.Labels));
        foreach (var (labels, values) in series)
        {
            var byHour = values.ToLookup(value => value.Key / HourSeconds - 1, value => value.Value);
            foreach (var hour in known[KeyOf(labels)]) hour.Stored = byHour[hour.Sent.Hour].LastOrDefault();
        }

        foreach (var hour in hours) hour.State = HourState.Counted;
        return "";

        string KeyOf(IReadOnlyDictionary<string, string> labels) =>
            string.Join('\n', names.Select(name => labels.GetValueOrDefault(name, "")));
    }

    /// <returns>Null where the difference is lines of others.</returns>
    private async ValueTask<AuditFinding?> LookAsync(AuditedHour audited, CancellationToken cancel)
    {
        var (_, names, absent, hour) = audited;
        var stored = audited.Stored;

        // One set for all tenants: a Loki without authentication returns the same lines for each of them.
        var own = new HashSet<(long Timestamp, ulong Line)>();
        var current = await ReadAsync(names, absent, hour, _tenant, own, cancel);
        var (lacking, doubled) = current is { } read
            ? (LackingOf(hour, read), Math.Max(stored - read.Lines - read.OfOthers, 0))
            : (Math.Max(hour.Entries - stored, 0), Math.Max(stored - hour.Entries - DepartedLines, 0));
        var isUnread = false;
        foreach (var former in Coverage?.GetFormerTenants(hour.Hour) ?? [])
        {
            if (lacking == 0) break;
            if (current is not null && await ReadAsync(names, absent, hour, former, own, cancel) is { } all)
                lacking = LackingOf(hour, all);
            else isUnread = true;
        }

        if (lacking + doubled == 0) return null;
        return CreateFinding(audited, lacking, doubled) with { IsFormerTenantUnread = isUnread };
    }

    /// <summary>As many lines and others than were sent: at least one is lacking.</summary>
    private static long LackingOf(CountedHour sent, in ReadLines read) =>
        read.Lines == sent.Entries && read.Hash != sent.Hash ? 1 : Math.Max(sent.Entries - read.Lines, 0);

    /// <summary>Reads the lines of a stream and hour. Of copies an endpoint shows one.</summary>
    /// <param name="own">Receives the stream's lines. The result includes those that it already has.</param>
    /// <returns>Null where they cannot all be read.</returns>
    private async ValueTask<ReadLines?> ReadAsync(
        DoubtfulStream stream, string absent, CountedHour hour, string tenantId,
        HashSet<(long Timestamp, ulong Line)> own, CancellationToken cancel)
    {
        var others = new HashSet<(long, ulong)>();
        var more = new Dictionary<string, string>(StringComparer.Ordinal);
        var selector = With(absent, StreamSelectors.Of([stream])[0].Selector);
        var to = EndOf(hour.Hour) + 1;
        for (var from = to - StreamCount.HourNanoseconds; own.Count + others.Count < LinesMax;)
        {
            var answer = await endpoint.Lookup!.Query.QueryAsync(
                new LogPageQuery(selector, from, to, PageLines, AnswerBytesMax), tenantId, cancel);
            if (answer.Status != 200 || StoredEntries.Read(answer.Body) is not { } page) return null;
            foreach (var found in page.Streams)
            {
                var isOwn = stream.IsNamedBy(found.Labels, more) && (more.Count == 0 || !page.IsCategorized);
                foreach (var entry in found.Entries)
                {
                    // Hashes, because several hours are read at the same time.
                    var line = Fnv1a.Add(Fnv1a.Start, entry.Line);
                    if (isOwn) own.Add((entry.Timestamp, line));
                    else others.Add((entry.Timestamp, Fnv1a.Add(line, string.Join('\n', found.Labels.Values))));
                }
            }

            if (page.Count < PageLines)
            {
                var hash = own.Aggregate(0L, (sum, entry) => StreamCount.Add(sum, StreamCount.HashOf(entry.Timestamp)));
                return new ReadLines(own.Count, others.Count, hash);
            }

            // A page of one instant alone cannot be passed.
            if (page.Until <= from) return null;
            from = page.Until;
        }

        return null;
    }

    /// <summary>The last instant of an hour.</summary>
    private static long EndOf(int hour) => (hour + 1) * StreamCount.HourNanoseconds;

    private enum HourState : byte
    {
        Unasked,
        Counted,
        Compared,
    }

    /// <summary>One hour of one stream. One query at a time changes it.</summary>
    /// <param name="Absent">Matchers that leave out the streams that have a label more.</param>
    private sealed record AuditedHour(string Labels, DoubtfulStream Names, string Absent, CountedHour Sent)
    {
        public HourState State { get; set; }

        public long Stored { get; set; }

        public AuditFinding? Finding { get; set; }
    }

    private sealed record CountQuery(string Selector, int From, int To, List<AuditedHour> Hours);

    private readonly record struct ReadLines(long Lines, long OfOthers, long Hash);
}
