using System.Net;
using System.Text.Json;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Ledger;

/// <summary>How many of an audit's queries are done and planned. More are planned when counts differ.</summary>
internal sealed record AuditProgress(int Done, int Planned);

/// <summary><c>/api/v1/audit</c>: checks that the endpoints have all lines that were sent to them.</summary>
internal sealed class AuditRoutes(Participation cluster, NodeDelivery delivery, TimeProvider time) : IAdminRoutes
{
    public const string Path = "/api/v1/audit";

    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ProgressEvery = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan TimeoutMax = TimeSpan.FromDays(1);

    /// <summary>How far into the future the audit compares. Loki rejects timestamps that are further ahead
    /// (<c>creation_grace_period</c>).</summary>
    private static readonly TimeSpan AheadMax = TimeSpan.FromMinutes(10);

    /// <summary>The writers of the fleet, including former ones; null unless this node is one of them.</summary>
    public KnownWriters? Writers { get; init; }

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(Path, AnswerAsync).Describe(static () => new(
        "audit", "Compare the lines that were sent with the contents of each Loki", typeof(AuditAnswer),
        [
            ApiParameter.Text("selector", "The streams to compare, by their labels. Default: all."),
            .. SinceParameter.DescribePeriod(),
            ApiParameter.Flag("lines", "Compare the timestamps of all lines, even where the counts match."),
            ApiParameter.Text("timeout", "Return a partial result after this duration, of up to 24h."),
            ProgressEvents.DescribeParameter(),
        ]));

    private async Task AnswerAsync(HttpContext context)
    {
        var selector = context.Request.Query["selector"].ToString();
        var now = time.GetUtcNow();
        HourPeriod period;
        try
        {
            period = HourPeriod.Read(context.Request.Query, now);
            if (string.IsNullOrWhiteSpace(selector)) selector = "{}"; // match all
            if (LogFilter.Parse(selector).ReadsText)
                throw new LogQlException(selector, 0, "an audit compares whole streams: use labels, such as app=shop");
        }
        catch (LogQlException malformed)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest, $"selector: {malformed.Message}");
            return;
        }
        catch (InvalidDataException mistake)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest, mistake.Message);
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
        var readsAll = context.Request.Query["lines"] == "true";
        var own = new IPEndPoint(context.Connection.LocalIpAddress ?? IPAddress.Loopback, context.Connection.LocalPort);
        await ReportAsync(context, new Run(selector, period, now, readsAll, queries) { OwnAddress = own });
    }

    private async Task ReportAsync(HttpContext context, Run run)
    {
        var cancel = context.RequestAborted;
        var showsProgress = context.Request.Query["progress"] == "true";
        if (!showsProgress)
        {
            context.Response.ContentType = "application/json";
            await context.Response.Body.FlushAsync(cancel); // clients time out if the headers are late
        }

        var auditing = AuditAsync(run, cancel);
        if (showsProgress) await Task.WhenAll(auditing, SendProgressAsync(context, run.Queries, auditing));
        var answer = await auditing;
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
        var (selector, period, now, readsAll, queries) = run;
        var to = StreamCount.HourOf(UnixNanoseconds.Of(now + AheadMax));
        var recent = StreamCount.HourOf(UnixNanoseconds.Of(now)) - 1;
        using var nodes = new AuditCounts(cluster, selector, cancel);
        var problems = ListAbsent(period, idle: []);

        // Each node returns its hourly line counts from the start of the period on. It also returns the count of an
        // earlier hour if it sent lines with timestamps in that hour during the period.
        var counts = await nodes.CountAsync(period.FirstHour);
        var scope = new AuditScope(counts, readsAll, queries)
        {
            RecountAsync = () => nodes.RecountAsync(recent),
            PauseAsync = () => Task.Delay(LookAgainAfter, time, cancel),
        };
        var hours = counts.Hours.Where(key => !period.EndsBy(key.Hour)).ToList();
        var doubts = new AuditDoubts(counts.Nodes);
        var periods = delivery.History.GetPeriods();
        var routed = new RoutedStreams(delivery.Destinations);
        var departed = await CountDepartedAsync(period, cancel);
        var ledger = await new ClusterLedger(cluster)
            .ReadAsync(AuditShortfall.GetEarliestRead(now), LedgerGrouping.Hour, cancel);
        // Group by the resolved tenant, because lines without a tenant are stored with those of the endpoint's default
        // tenant.
        var results = await Task.WhenAll(
            from lane in hours.GroupBy(key => (key.Destination, key.Tenant))
            from endpoint in EndpointsOf(lane.Key.Destination, lane.Key.Tenant, problems)
            from key in lane
            where routed.Reaches(key.Destination, key.Labels, endpoint.Name)
            group key by (key.Destination, Endpoint: endpoint, endpoint.ResolveTenant(key.Tenant)) into stored
            select AuditTenantAsync([.. stored], stored.Key.Endpoint));

        problems.AddRange([.. nodes.Errors, .. ListOutdated(), .. ListUncounted(counts, period, to)]);
        var answer = Conclude(run, counts, results, problems) with { DepartedLines = departed };
        await UpdateStatusAsync(run, answer, ledger, nodes, cancel);
        return answer;

        async Task<LaneResult> AuditTenantAsync(List<HourKey> keys, EndpointSettings endpoint)
        {
            var (destination, tenant, _, _) = keys.MinBy(key => key.Tenant.Length)!;
            var coverage = periods.GetCoverage(destination, endpoint, tenant) with
            {
                ChangedAtMs = keys.DistinctBy(key => key.Tenant)
                    .Max(key => periods.GetCoverage(destination, endpoint, key.Tenant).ChangedAtMs),
                IsPerWriter = Writers?.All.Count > 1 && EndpointCoverage.IsLoopback(endpoint.Host),
            };
            if (run.IsOwnAddress(coverage.MovedFrom)) coverage = coverage with { MovedFrom = "the embedded store" };
            var audit = new EndpointAudit(destination, endpoint, tenant)
            {
                Coverage = coverage, DepartedLines = departed, Time = time,
            };
            var compared = await audit.CompareAsync(keys.Where(key => key.Hour >= 0 && key.Hour <= to), scope, cancel);
            var (result, unknown) = doubts.Separate(compared, coverage);
            return NameEndpoint(keys[0], endpoint, result, unknown);
        }
    }

    private AuditAnswer Conclude(Run run, FleetCounts counts, LaneResult[] lanes, List<string> problems)
    {
        var period = run.Period;
        var inventory = cluster.Members.Inventory;
        var results = lanes.Select(lane => lane.Result).ToList();
        var hours = counts.Hours.Where(key => !period.EndsBy(key.Hour)).ToList();
        var hosts = new AuditHosts(counts, results, period)
        {
            Unqueried = hours.Select(key => key.Destination).Distinct()
                .Where(destination => ListEndpoints(destination).Any(endpoint => endpoint.Lookup is null)).ToHashSet(),
        };
        var idle = AuditGaps.ListIdleHosts(inventory?.ListNodes() ?? [], period, hosts.HasLines);
        // List the absent nodes again, because a node can stop while the audit runs.
        problems.AddRange([.. ListAbsent(period, idle), .. lanes.SelectMany(lane => lane.Problems)]);
        var streams = hours.DistinctBy(key => key with { Hour = 0 }).Count();
        if (streams == 0 && problems.Count == 0)
        {
            var end = period.Until is { } until ? $" until {until:u}" : "";
            problems.Add($"no running node has sent lines that match {run.Selector} since {period.Since:u}{end}; "
                + "OTLP is not audited");
        }

        var roster = Roster.Read(cluster.Members);
        var later = AuditGaps.ListJoinedLater(inventory, period.Until);
        var expected = roster.Nodes.Where(node => node.Absence?.Status != HostStatus.Retired)
            .Where(node => !later.Contains(node.Id) || hosts.HasLines(node.Id));
        return AuditAnswer.Create(period.Since, run.Now, results, problems) with
        {
            Until = period.Until ?? run.Now,
            Streams = streams,
            Absences = [.. DescribeAbsences(period).Intersect(problems)],
            Hosts = hosts.List(
                expected, roster.Names, idle.Select(host => host.Id).ToHashSet(),
                AuditGaps.ListStoppedHosts(inventory, period).ToHashSet()),
        };
    }

    private LaneResult NameEndpoint(
        HourKey lane, EndpointSettings endpoint, AuditResult result, IEnumerable<string> doubts)
    {
        var name = FindName(endpoint);
        var others = ListEndpoints(lane.Destination).Select(other => other.Name).Except([endpoint.Name]).ToList();
        var findings = result.Findings.Select(finding => finding with { EndpointName = name, OtherEndpoints = others });
        var tenant = endpoint.Tenants is null ? "" : $", tenant \"{endpoint.ResolveTenant(lane.Tenant)}\"";
        var problems = doubts.Prepend(result.Problem).Where(problem => problem.Length > 0)
            .Select(problem => $"endpoint {name ?? endpoint.Host}{tenant}: {problem}");
        return new LaneResult(result with { Findings = [.. findings] }, problems);
    }

    /// <returns>The endpoint's display name if another Loki endpoint has the same host, as behind a gateway. Otherwise
    /// null.</returns>
    private string? FindName(EndpointSettings endpoint)
    {
        var sharesHost = delivery.Destinations.Where(known => FragmentKinds.Of(known.Id) == FragmentKind.LokiPush)
            .SelectMany(known => known.Settings.Endpoints)
            .Any(other => other.Host == endpoint.Host && other.Name != endpoint.Name);
        return sharesHost ? DisplayUrl.ShowEndpoint(endpoint.Name) : null;
    }

    private async Task UpdateStatusAsync(
        Run run, AuditAnswer answer, WholeLedger ledger, AuditCounts nodes, CancellationToken cancel)
    {
        var lacksLines = answer.Findings.Any(finding => AuditShortfall.IsShortfall(finding, run.Now));
        var letters = lacksLines ? await nodes.CountDeadLettersAsync(AuditShortfall.GetEarliestRead(run.Now)) : [];
        var now = time.GetUtcNow();
        var isComplete = run.Selector == "{}" && run.Period.Until is null && answer.IsComplete();
        var shortfalls = AuditShortfall.Find(answer.Findings, ledger.ByDestination, letters, run.Period.Since, now);
        delivery.Shortfalls.Record([.. shortfalls], isComplete ? run.Period.Since : null, now);
        if (isComplete && answer.Findings.All(finding => finding.Lacking == 0))
            await AuditConfirmation.SendAsync(cluster, answer, now, cancel);
    }

    private async Task<long> CountDepartedAsync(HourPeriod period, CancellationToken cancel)
    {
        if (cluster.Members.Inventory is not { } inventory || !inventory.ReadLedgers(period.Since).Any()) return 0;
        var ledger = await new ClusterLedger(cluster) { Inventory = inventory, Scope = new LedgerScope(period.Until) }
            .ReadAsync(period.Since, LedgerGrouping.Source, cancel);
        return ledger.Rows.Where(row => row is { Key: DepartedLines.Key, Kind: LedgerKind.Lines })
            .Sum(row => row.Delivered.Lines);
    }

    private List<string> ListAbsent(HourPeriod period, List<InventoryHost> idle) =>
        [.. DescribeAbsences(period), .. AuditGaps.Describe(cluster.Members, Writers?.All ?? [], period, idle)];

    private IEnumerable<string> ListOutdated() => cluster.Members.All
        .Where(member => member.IsLive && member.NeedsUpgrade)
        .Select(member => $"node {member.State.Name} needs an upgrade, so its counts may be incomplete");

    private IEnumerable<string> DescribeAbsences(HourPeriod period)
    {
        if (!cluster.Members.AreLinked) return [];
        var later = AuditGaps.ListJoinedLater(cluster.Members.Inventory, period.Until);
        return NodeAnswers.DescribeAbsent(cluster, isWanted: node => !later.Contains(node));
    }

    /// <param name="to">The last hour that is compared.</param>
    private static IEnumerable<string> ListUncounted(FleetCounts counts, HourPeriod period, int to)
    {
        var others = counts.Nodes.Sum(node => AuditHosts.CountOthers(node, period));
        if (others > 0)
        {
            yield return $"{others} lines are not compared, because a node had more streams than it can track, or "
                + "has resent them with other labels to one of several endpoints";
        }

        var leftOut = counts.Hours.Where(key => key.Hour < 0 || (key.Hour > to && period.Until is null))
            .Sum(key => counts.Find(key)!.All.Lines);
        if (leftOut > 0)
            yield return $"{leftOut} lines are not compared, because they are dated in the future or before 1970";
    }

    private IEnumerable<EndpointSettings> EndpointsOf(string destination, string tenant, List<string> problems)
    {
        if (FragmentKinds.Of(destination) != FragmentKind.LokiPush) return [];
        var endpoints = ListEndpoints(destination);
        if (endpoints.Count == 0) problems.Add(WhereToAsk(destination));
        else if (endpoints.All(one => one.GetRule(tenant) == TenantRule.Skip))
            problems.Add($"every endpoint of {destination} skips the tenant \"{tenant}\": its lines are not compared");
        endpoints = [.. endpoints.Where(one => one.GetRule(tenant) != TenantRule.Skip)];
        foreach (var endpoint in endpoints.Where(one => one.Lookup is null))
        {
            problems.Add($"endpoint {FindName(endpoint) ?? endpoint.Host} is not queried: reconcile is off, or its "
                + "url is not Loki's push API; check that it ends in /loki/api/v1/push, or in Alloy syntax add a "
                + "reconcile block with the url of query_range");
        }

        return endpoints.Where(one => one.Lookup is not null);
    }

    private IReadOnlyList<EndpointSettings> ListEndpoints(string destination)
    {
        var own = delivery.Destinations.Where(one => one.Settings.Endpoints.Count > 0).ToList();
        var matched = DestinationMatch.Find(destination, own.Select(one => one.Id));
        return own.Find(one => one.Id == matched).Settings?.Endpoints ?? [];
    }

    /// <summary>Explains where to run the audit if this node has no endpoint for the destination. In a fleet, only
    /// writers have the credentials.</summary>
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
        string Selector, HourPeriod Period, DateTimeOffset Now, bool ReadsAll, AuditQueries Queries)
    {
        /// <summary>The local address that received the request. The embedded store has the same port.</summary>
        public required IPEndPoint OwnAddress { get; init; }

        /// <param name="host">As <see cref="EndpointSettings.Host"/>.</param>
        public bool IsOwnAddress(string? host) => host == OwnAddress.ToString()
            || (host?.EndsWith($":{OwnAddress.Port}", StringComparison.Ordinal) == true
                && EndpointCoverage.IsLoopback(host));
    }

    private sealed record LaneResult(AuditResult Result, IEnumerable<string> Problems);
}
