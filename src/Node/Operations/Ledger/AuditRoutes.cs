using System.Text.Json;
using Weir.Node.Operations.Requests;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Platform.Logging;
using Weir.Node.Terminal;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operations.Ledger;

/// <summary>How what endpoints have differs from what they were sent.</summary>
/// <param name="Streams">Those that were compared.</param>
/// <param name="Lines">Those that were compared, once for each endpoint.</param>
/// <param name="Problems">What could not be compared, and why.</param>
/// <param name="DepartedLines">Delivered by departed hosts, in any stream. They cannot be compared.</param>
/// <param name="HiddenLines">Not found, but too old for Loki to show them before it has flushed them.</param>
/// <param name="AskAgainAt">When all of those are visible; null if there are none.</param>
/// <param name="OlderNodes">Nodes whose lines are left out if they are dated before the period.</param>
/// <param name="OverdueLines">Not compared, because the time ran out.</param>
internal sealed record AuditAnswer(
    DateTimeOffset Since, DateTimeOffset Until, int Streams, long Lines, IReadOnlyList<AuditFinding> Findings,
    IReadOnlyList<string> Problems, long DepartedLines = 0, long HiddenLines = 0, DateTimeOffset? AskAgainAt = null,
    int OlderNodes = 0, long OverdueLines = 0);

/// <summary>Numbers of queries. More are planned when counts differ.</summary>
internal sealed record AuditProgress(int Done, int Planned);

/// <summary><c>/api/v1/audit</c>: asks endpoints whether they have what they were sent.</summary>
internal sealed class AuditRoutes(Participation cluster, NodeDelivery delivery, TimeProvider time) : IAdminRoutes
{
    /// <summary>Lines that are on their way are lacking at first: of the last two hours endpoints are asked
    /// again.</summary>
    private const int LooksMax = 4;

    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ProgressEvery = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan TimeoutMax = TimeSpan.FromDays(1);

    /// <summary>Loki rejects timestamps that are further ahead (<c>creation_grace_period</c>).</summary>
    private static readonly TimeSpan AheadMax = TimeSpan.FromMinutes(10);

    /// <summary>The writers of the fleet, including former ones; null unless this node is one of them.</summary>
    public KnownWriters? Writers { get; init; }

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/audit", AnswerAsync);

    private async Task AnswerAsync(HttpContext context)
    {
        var (selector, sinceText) = (
            context.Request.Query["selector"].ToString(), context.Request.Query["since"].ToString());
        var now = time.GetUtcNow();
        try
        {
            if (string.IsNullOrWhiteSpace(selector)) selector = "{}"; // older nodes understand that too
            if (LogFilter.Parse(selector).ReadsText)
                throw new LogQlException(selector, 0, "an audit compares whole streams: use labels, such as app=shop");
        }
        catch (LogQlException malformed)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest, $"selector: {malformed.Message}");
            return;
        }

        if (!SinceParameter.TryRead(sinceText, now, out var since))
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest, SinceParameter.ProblemOf(sinceText));
            return;
        }

        var timeoutText = context.Request.Query["timeout"].ToString();
        var timeout = TimeoutMax;
        var isValid = timeoutText.Length == 0 || DurationFlag.TryParse(timeoutText, out timeout, out _);
        if (!isValid || timeout <= TimeSpan.Zero || timeout > TimeoutMax)
        {
            await AdminServer.TextAsync(
                context, StatusCodes.Status400BadRequest, "timeout: expected a duration such as 10m, up to 24h");
            return;
        }

        using var deadline = new CancellationTokenSource(timeout, time);
        using var queries = new AuditQueries(deadline.Token);
        await ReportAsync(context, new Run(selector, since, now, context.Request.Query["lines"] == "true", queries));
    }

    private async Task ReportAsync(HttpContext context, Run run)
    {
        var cancel = context.RequestAborted;
        var showsProgress = context.Request.Query["progress"] == "true";
        if (!showsProgress)
        {
            context.Response.ContentType = "application/json";
            await context.Response.Body.FlushAsync(cancel); // clients wait only so long for the headers
        }

        var auditing = AuditAsync(run, cancel);
        if (showsProgress) await Task.WhenAll(auditing, SendProgressAsync(context, run.Queries, auditing));
        var answer = await auditing;
        var isComplete = run.Selector == "{}" && answer is { Problems: [], DepartedLines: 0, OlderNodes: 0 };
        if (isComplete && answer.Findings.All(finding => finding.Lacking == 0))
            await AuditConfirmation.SendAsync(cluster, answer, time.GetUtcNow(), cancel);
        if (showsProgress) await ProgressEvents.SendAsync(context, ProgressEvents.Report, answer);
        else await JsonSerializer.SerializeAsync(context.Response.Body, answer, JsonText.TypeOf<AuditAnswer>(), cancel);
    }

    private async Task SendProgressAsync(HttpContext context, AuditQueries queries, Task auditing)
    {
        while (true)
        {
            await auditing.WaitAsync(ProgressEvery, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (auditing.IsCompleted) return;
            var progress = new AuditProgress(queries.Done, queries.Planned);
            await ProgressEvents.SendAsync(context, ProgressEvents.Progress, progress);
        }
    }

    private async Task<AuditAnswer> AuditAsync(Run run, CancellationToken cancel)
    {
        var (selector, since, now, _, _) = run;
        var from = (int)(since - DateTimeOffset.UnixEpoch).TotalHours;
        var to = StreamCount.HourOf(UnixNanoseconds.Of(now + AheadMax));
        var problems = new List<string>();
        var counts = await CountAsync(selector, from, problems, cancel);
        var (streams, doubts, periods) = (Sum(counts), new AuditDoubts(counts), delivery.History.GetPeriods());
        var departed = await CountDepartedAsync(since, cancel);
        var results = await Task.WhenAll(
            from lane in streams.GroupBy(stream => (stream.Destination, stream.Tenant))
            from endpoint in EndpointsOf(lane.Key.Destination, lane.Key.Tenant, problems)
            select AuditLaneAsync([.. lane], endpoint));
        problems.AddRange(results.SelectMany(lane => lane.Problems));
        var overdue = results.Sum(lane => lane.Result.OverdueLines);
        if (overdue > 0)
        {
            problems.Add($"the time ran out before {overdue} lines were compared: raise --timeout, or audit less "
                + "with a filter or --since");
        }

        if (streams.Count == 0 && problems.Count == 0)
            problems.Add($"no running node has sent lines that match {selector} since {since:u}; OTLP is not audited");
        var leftOut = streams.SelectMany(stream => stream.Hours).Where(hour => hour.Hour < 0 || hour.Hour > to)
            .Sum(hour => hour.Entries);
        if (leftOut > 0)
            problems.Add($"{leftOut} lines are not compared, because they are dated in the future or before 1970");
        var findings = results.SelectMany(lane => lane.Result.Findings);
        return SeparateHidden(new AuditAnswer(since, now, streams.Count, results.Sum(lane => lane.Result.Lines),
            [.. findings.OrderBy(one => one.Hour).ThenBy(one => one.Labels, StringComparer.Ordinal)],
            [.. problems.Distinct()], departed, OlderNodes: counts.Count(node => !node.CoversLateLines),
            OverdueLines: overdue));

        async Task<LaneResult> AuditLaneAsync(List<CountedStream> lane, EndpointSettings endpoint)
        {
            var (destination, tenant, _, _) = lane[0];
            var coverage = periods.GetCoverage(destination, endpoint, tenant) with
            {
                IsPerWriter = Writers?.All.Count > 1 && EndpointCoverage.IsLoopback(endpoint.Host),
            };
            var audit = new EndpointAudit(destination, endpoint, tenant)
            {
                Coverage = coverage, DepartedLines = departed, Time = time,
            };
            var (result, unknown) = doubts.Separate(await CompareAsync(audit, lane, to, run, cancel), tenant, coverage);
            var name = endpoint.Tenants is null ? "" : $", tenant \"{endpoint.ResolveTenant(tenant)}\"";
            return new LaneResult(result, unknown.Prepend(result.Problem).Where(problem => problem.Length > 0)
                .Select(problem => $"endpoint {endpoint.Host}{name}: {problem}"));
        }
    }

    private static AuditAnswer SeparateHidden(AuditAnswer answer)
    {
        var askAgainAt = answer.Findings.Max(finding => finding.HiddenUntil);
        if (askAgainAt is null) return answer;
        var hidden = answer.Findings.Where(finding => finding.HiddenUntil is not null).Sum(finding => finding.Lacking);
        var problem = $"{hidden} lines cannot be checked yet, because Loki shows lines with old timestamps only after "
            + $"it has flushed them. Any dead letters and discarded lines among them (see {CommandCatalogue.Ledger}) "
            + "will then count as lacking, and need no second audit. "
            + $"For the others, run the audit again after {askAgainAt:u} "
            + $"(in {Amount.Time(askAgainAt.Value - answer.Until)}), with --since {answer.Since:s}Z";
        return answer with
        {
            Findings = [.. answer.Findings.Where(finding => finding.HiddenUntil is null)],
            Problems = [.. answer.Problems, problem],
            Lines = answer.Lines - hidden, HiddenLines = hidden, AskAgainAt = askAgainAt,
        };
    }

    private async Task<long> CountDepartedAsync(DateTimeOffset since, CancellationToken cancel)
    {
        if (cluster.Members.Inventory is not { } inventory || !inventory.ReadLedgers(since).Any()) return 0;
        var ledger = await new ClusterLedger(cluster) { Inventory = inventory }
            .ReadAsync(since, LedgerGrouping.Source, cancel);
        return ledger.Rows.Where(row => row is { Key: DepartedLines.Key, Kind: LedgerKind.Lines })
            .Sum(row => row.Delivered.Lines);
    }

    private async ValueTask<AuditResult> CompareAsync(
        EndpointAudit audit, IReadOnlyList<CountedStream> streams, int to, Run run, CancellationToken cancel)
    {
        var recent = StreamCount.HourOf(UnixNanoseconds.Of(time.GetUtcNow())) - 1;

        // The nodes have chosen the hours: those of the period, and earlier ones of which they sent lines in it.
        var result = await audit.CompareAsync(streams, from: 0, to, run.ReadsAll, run.Queries, cancel);
        var running = UnixNanoseconds.ToTime(recent * StreamCount.HourNanoseconds);
        for (var look = 1; look < LooksMax && result.Findings.Any(IsUnderWay); look++)
        {
            await Task.Delay(LookAgainAfter, time, cancel);
            var late = result.Findings.Where(IsUnderWay).Select(finding => finding.Labels).ToHashSet();
            var again = await audit.CompareAsync(
                [.. streams.Where(stream => late.Contains(stream.Labels))], recent, to, run.ReadsAll, run.Queries,
                cancel);
            result = result with
            {
                Findings = [.. result.Findings.Where(one => !IsUnderWay(one)), .. again.Findings],
                Problem = again.Problem.Length > 0 ? again.Problem : result.Problem,
                Lines = Math.Max(result.Lines - again.OverdueLines, 0),
                OverdueLines = result.OverdueLines + again.OverdueLines,
            };
        }

        return result;

        bool IsUnderWay(AuditFinding finding) => finding.Lacking > 0 && finding.Hour >= running;
    }

    /// <summary>What all nodes have stored of the streams.</summary>
    private async Task<IReadOnlyList<StreamCounts>> CountAsync(
        string selector, int since, List<string> problems, CancellationToken cancel)
    {
        var (counts, errors) = await NodeAnswers.CountStreamsAsync(cluster, selector, since, cancel);
        problems.AddRange(errors);
        if (counts.Sum(count => count.Others) is > 0 and var others)
        {
            problems.Add($"{others} lines are not compared, because a node had more streams than it can track, or "
                + "has resent them with other labels to one of several endpoints");
        }

        return counts;
    }

    private static IReadOnlyList<CountedStream> Sum(IReadOnlyList<StreamCounts> counts) =>
    [
        .. counts.SelectMany(count => count.Streams).GroupBy(one => (one.Destination, one.Tenant, one.Labels))
            .Select(same => new CountedStream(same.Key.Destination, same.Key.Tenant, same.Key.Labels,
            [
                .. same.SelectMany(one => one.Hours).GroupBy(hour => hour.Hour).Select(hour => new CountedHour(
                    hour.Key, hour.Sum(one => one.Entries),
                    hour.Aggregate(0L, (sum, one) => StreamCount.Add(sum, one.Hash)))
                {
                    Late = hour.Select(part => part.Late).Aggregate(LateDelivery.Merge),
                }),
            ])),
    ];

    private IEnumerable<EndpointSettings> EndpointsOf(string destination, string tenant, List<string> problems)
    {
        if (FragmentKinds.Of(destination) != FragmentKind.LokiPush) return [];
        var own = delivery.Destinations.Where(one => one.Settings.Endpoints.Count > 0).ToList();
        var matched = DestinationMatch.Find(destination, own.Select(one => one.Id));
        var endpoints = own.Find(one => one.Id == matched).Settings?.Endpoints ?? [];
        if (endpoints.Count == 0) problems.Add(WhereToAsk(destination));
        else if (endpoints.All(one => one.GetRule(tenant) == TenantRule.Skip))
            problems.Add($"every endpoint of {destination} skips the tenant \"{tenant}\": its lines are not compared");
        endpoints = [.. endpoints.Where(one => one.GetRule(tenant) != TenantRule.Skip)];
        foreach (var endpoint in endpoints.Where(one => one.Lookup is null))
        {
            problems.Add($"endpoint {endpoint.Host} is not queried: reconcile is off, or its url is not Loki's "
                + "push API; in Alloy syntax, add a reconcile block with the url of query_range");
        }

        return endpoints.Where(one => one.Lookup is not null);
    }

    /// <summary>Credentials are left to writers.</summary>
    private string WhereToAsk(string destination)
    {
        var writer = cluster.Members.All.FirstOrDefault(member => member.IsLive && member.Id != cluster.Self.Id
            && member.State.Destinations.Any(one => one.Id == destination && one.Endpoints.Count > 0));
        if (writer is null && cluster.Members.AreLinked && !cluster.Self.Roles.Contains(NodeSelf.Writer))
            return $"the writers have the endpoints of {destination}: run this command on a writer";
        return writer is null
            ? $"no node has an endpoint for {destination} now"
            : $"this node has no endpoint for {destination}: ask node {writer.State.Name}, "
                + $"--addr {writer.State.Address}";
    }

    /// <summary>One request for an audit.</summary>
    private sealed record Run(
        string Selector, DateTimeOffset Since, DateTimeOffset Now, bool ReadsAll, AuditQueries Queries);

    private sealed record LaneResult(AuditResult Result, IEnumerable<string> Problems);
}
