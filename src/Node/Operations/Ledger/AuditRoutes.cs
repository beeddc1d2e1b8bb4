using System.Text.Json;
using Weir.Node.Operations.Requests;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Platform.Logging;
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
internal sealed record AuditAnswer(
    DateTimeOffset Since, DateTimeOffset Until, int Streams, long Lines, IReadOnlyList<AuditFinding> Findings,
    IReadOnlyList<string> Problems, long DepartedLines = 0, long HiddenLines = 0, DateTimeOffset? AskAgainAt = null,
    int OlderNodes = 0);

/// <summary><c>/api/v1/audit</c>: asks endpoints whether they have what they were sent.</summary>
internal sealed class AuditRoutes(Participation cluster, NodeDelivery delivery, TimeProvider time) : IAdminRoutes
{
    /// <summary>Lines that are on their way are lacking at first: of the last two hours endpoints are asked
    /// again.</summary>
    private const int LooksMax = 4;

    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(2);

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

        var readsAll = context.Request.Query["lines"] == "true";
        context.Response.ContentType = "application/json";
        await context.Response.StartAsync(context.RequestAborted); // who asks sees that it takes a while
        var answer = await AuditAsync(selector, since, now, readsAll, context.RequestAborted);
        var isComplete = selector == "{}" && answer is { Problems: [], DepartedLines: 0, OlderNodes: 0 };
        if (isComplete && answer.Findings.All(finding => finding.Lacking == 0))
            await AuditConfirmation.SendAsync(cluster, answer, time.GetUtcNow(), context.RequestAborted);
        await JsonSerializer.SerializeAsync(
            context.Response.Body, answer, JsonText.TypeOf<AuditAnswer>(), context.RequestAborted);
    }

    private async Task<AuditAnswer> AuditAsync(
        string selector, DateTimeOffset since, DateTimeOffset now, bool readsAll, CancellationToken cancel)
    {
        var from = (int)(since - DateTimeOffset.UnixEpoch).TotalHours;
        var to = StreamCount.HourOf(UnixNanoseconds.Of(now + AheadMax));
        var problems = new List<string>();
        var counts = await CountAsync(selector, from, problems, cancel);
        var (streams, doubts, periods) = (Sum(counts), new AuditDoubts(counts), delivery.History.GetPeriods());
        var departed = await CountDepartedAsync(since, cancel);
        var (findings, lines) = (new List<AuditFinding>(), 0L);
        foreach (var lane in streams.GroupBy(stream => (stream.Destination, stream.Tenant)))
        {
            foreach (var endpoint in EndpointsOf(lane.Key.Destination, lane.Key.Tenant, problems))
            {
                var coverage = periods.GetCoverage(lane.Key.Destination, endpoint, lane.Key.Tenant) with
                {
                    IsPerWriter = Writers?.All.Count > 1 && EndpointCoverage.IsLoopback(endpoint.Host),
                };
                var audit = new EndpointAudit(lane.Key.Destination, endpoint, lane.Key.Tenant)
                {
                    Coverage = coverage, DepartedLines = departed, Time = time,
                };
                var (result, unknown) = doubts.Separate(
                    await CompareAsync(audit, [.. lane], to, readsAll, cancel), lane.Key.Tenant, coverage);
                findings.AddRange(result.Findings);
                lines += result.Lines;
                var tenant = endpoint.Tenants is null ? "" : $", tenant \"{endpoint.ResolveTenant(lane.Key.Tenant)}\"";
                problems.AddRange(unknown.Prepend(result.Problem).Where(problem => problem.Length > 0)
                    .Select(problem => $"endpoint {endpoint.Host}{tenant}: {problem}"));
            }
        }

        if (streams.Count == 0 && problems.Count == 0)
            problems.Add($"no running node has sent lines that match {selector} since {since:u}; OTLP is not audited");
        var leftOut = streams.SelectMany(stream => stream.Hours).Where(hour => hour.Hour < 0 || hour.Hour > to)
            .Sum(hour => hour.Entries);
        if (leftOut > 0)
            problems.Add($"{leftOut} lines are not compared, because they are dated in the future or before 1970");
        return SeparateHidden(new AuditAnswer(since, now, streams.Count, lines,
            [.. findings.OrderBy(one => one.Hour).ThenBy(one => one.Labels, StringComparer.Ordinal)],
            [.. problems.Distinct()], departed, OlderNodes: counts.Count(node => !node.CoversLateLines)));
    }

    private static AuditAnswer SeparateHidden(AuditAnswer answer)
    {
        var askAgainAt = answer.Findings.Max(finding => finding.HiddenUntil);
        if (askAgainAt is null) return answer;
        var hidden = answer.Findings.Where(finding => finding.HiddenUntil is not null).Sum(finding => finding.Lacking);
        var problem = $"{hidden} lines cannot be checked yet, because Loki shows lines with old timestamps only after "
            + "it has flushed them, and rejected ones never (see `weir ledger`). "
            + $"Run the audit again after {askAgainAt:u} "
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
        EndpointAudit audit, IReadOnlyList<CountedStream> streams, int to, bool readsAll, CancellationToken cancel)
    {
        var recent = StreamCount.HourOf(UnixNanoseconds.Of(time.GetUtcNow())) - 1;

        // The nodes have chosen the hours: those of the period, and earlier ones of which they sent lines in it.
        var result = await audit.CompareAsync(streams, from: 0, to, readsAll, cancel);
        var running = UnixNanoseconds.ToTime(recent * StreamCount.HourNanoseconds);
        for (var look = 1; look < LooksMax && result.Findings.Any(IsUnderWay); look++)
        {
            await Task.Delay(LookAgainAfter, time, cancel);
            var late = result.Findings.Where(IsUnderWay).Select(finding => finding.Labels).ToHashSet();
            var again = await audit.CompareAsync(
                [.. streams.Where(stream => late.Contains(stream.Labels))], recent, to, readsAll, cancel);
            result = result with { Findings = [.. result.Findings.Where(one => !IsUnderWay(one)), .. again.Findings] };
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
            return $"the writers have the endpoints of {destination}: run `weir audit` on a writer";
        return writer is null
            ? $"no node has an endpoint for {destination} now"
            : $"this node has no endpoint for {destination}: ask node {writer.State.Name}, "
                + $"--addr {writer.State.Address}";
    }
}
