using System.Collections.Concurrent;
using System.Text.Json;
using Google.Protobuf;
using Weir.Node.Operations.Requests;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Platform.Linux;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Services;

/// <summary>Asks all nodes for their services, for one request.</summary>
/// <param name="isLimited">The caller may see only the wanted tenants.</param>
internal sealed class FleetServices(
    Participation cluster, ListServices wanted, TimeProvider time, bool isLimited = false)
{
    private readonly Roster _roster = Roster.Read(cluster.Members, wanted.Tenants, isLimited);
    private readonly ConcurrentQueue<NodeServices> _answers = new();
    private readonly ConcurrentQueue<string> _missing = new();
    private int _olderNodes;

    /// <summary>All rows get their containers, and a node that cannot list them is missing.</summary>
    public bool IsCheck { get; init; }

    public async Task<ServiceList> ListAsync(IReadOnlyList<ServiceFinding> findings, CancellationToken cancel)
    {
        var live = _roster.Running.Where(node => wanted.Tenants.Count == 0
            || wanted.Tenants.Any(tenant => HostRights.IsEnrolledFor(node.State, tenant))).ToList();
        using var timeUp = new CancellationTokenSource(ServiceLimits.GetFleetTimeMax(live.Count), time);
        using var late = CancellationTokenSource.CreateLinkedTokenSource(timeUp.Token, cancel);
        await Parallel.ForEachAsync(
            live, new ParallelOptions { MaxDegreeOfParallelism = ServiceLimits.NodesAtOnceMax },
            (node, _) => AskAsync(node, node.Id == cluster.Self.Id ? cancel : late.Token));

        var showsDetails = IsCheck || wanted.Name.Length > 0;
        var rows = ServiceRows.Merge(_answers, findings, showsDetails, wanted.Name, IsCheck);
        var absent = IsCheck && wanted.Tenants.Count == 0 ? ListGapsOfCheck(rows)
            : _roster.Absences.Where(absence => absence.IsUnexpected).Select(absence => absence.Describe());
        var missing = _missing.Union(absent).Concat(_roster.Gaps).Order(StringComparer.Ordinal).ToList();
        if (missing.Count > ServiceLimits.NamesMax)
            missing = [.. missing.Take(ServiceLimits.NamesMax), $"and {missing.Count - ServiceLimits.NamesMax} more"];
        return new ServiceList(
            [.. rows.Take(ServiceLimits.RowsMax)], Math.Max(0, rows.Count - ServiceLimits.RowsMax), missing,
            [.. ListNotes(rows)]) { Platforms = [.. ListPlatforms()] };
    }

    private IEnumerable<string> ListGapsOfCheck(List<ServiceRow> rows)
    {
        var scope = new CheckScope(wanted.Name, rows, _answers);
        var remedy = cluster.Members.Inventory is null ? "" : ": start it, or retire it with `weir cluster forget`";
        foreach (var absence in _roster.Nodes.Where(scope.Lacks).Select(node => node.Absence!))
            yield return absence.Describe() + (absence.IsUnexpected ? "" : $", and may run these services{remedy}");
        var watchers = _roster.LostWatchers.Where(watcher => WatcherProblems.IsExpected(watcher, time.GetUtcNow()));
        foreach (var watcher in scope.LacksWatcher ? watchers : [])
            yield return $"node {watcher.Name}, which watched the Kubernetes workloads, is gone{remedy}";
        foreach (var node in _answers)
        {
            foreach (var kind in scope.ListUnchecked(node.Report))
                yield return $"node {node.Host} cannot check {PlatformRow.GetName(kind)}";
        }
    }

    private IEnumerable<PlatformRow> ListPlatforms()
    {
        foreach (var kind in Enum.GetValues<PlatformKind>())
        {
            var silent = _answers.Where(node => node.Report.UncheckedPlatforms.Contains(kind)).ToList();
            // A node before 0.9.0 does not say what it has checked, so its containers have to show it.
            var count = _answers.Except(silent).Count(node => node.Report.CheckedPlatforms.Contains(kind)
                || node.Report.Services.Any(part => part.Containers.Any(instance => instance.Platform == kind)));
            if (count + silent.Count == 0) continue;
            var hosts = silent.Select(node => node.Host).Order(StringComparer.Ordinal).Take(ServiceLimits.NamesMax);
            yield return new PlatformRow(PlatformRow.GetName(kind), count, [.. hosts]);
        }
    }

    private IEnumerable<string> ListNotes(List<ServiceRow> rows)
    {
        if (cluster.Members.AreLinked && !cluster.Self.Roles.Contains(NodeSelf.Writer))
            yield return "Only this host is included. Ask a writer to see the fleet.";
        var stopped = _roster.Absences.Where(absence => absence.Status == HostStatus.Stopped)
            .Select(absence => absence.Name).Distinct().Order(StringComparer.Ordinal).ToList();
        if (stopped.Count > 0)
            yield return $"The services of stopped nodes are not listed: {PathGroups.Abbreviate(stopped)}.";
        if (_olderNodes > 0)
        {
            yield return $"{Amount.Of(_olderNodes, "node runs", "nodes run")} a release before 0.7.0, which reports "
                + "only findings and an average rate of lines.";
        }

        // A store does not list a service whose lines are all older, so the remedy would not help there.
        var recent = rows.Where(row => (row.LastLineAgeSeconds ?? 0) < ServiceLimits.ListedFor.TotalSeconds);
        if (!wanted.OnlyNames && recent.Any(row => row.Errors is null && row.BytesPerDay is not null))
        {
            yield return "Counting errors needs a level label or stored lines: start Weir with "
                + $"{OwnPod.StoreCopySetting}.";
        }
    }

    private async ValueTask AskAsync(Member node, CancellationToken late)
    {
        var name = _roster.Names.Of(node.Id);
        try
        {
            late.ThrowIfCancellationRequested();
            var since = StreamCount.HourOf(UnixNanoseconds.Of(time.GetUtcNow() - ServiceLimits.TrendPeriod));
            var request = node.State.ListsServices
                ? new Request { ListServices = wanted }
                : new Request { CountStreams = new CountStreams { Selector = "{}", Since = since } };
            var answer = await cluster.Requests.AskAsync(node.Id, request, late);
            if (answer.IsError)
            {
                _missing.Enqueue($"node {name} did not answer: {answer.Error}");
                return;
            }

            var report = node.State.ListsServices ? ServiceReport.Parser.ParseFrom(answer.Json.Span)
                : ReadOlder(node, NodeAnswers.Read<StreamCounts>(answer), since);
            if (node.State.ListsServices && !report.HasProjects && report.Services.Count == 0 && wanted.Name.Length > 0)
                report = await AskForAllAsync(node, late);
            if (IsCheck && !node.State.ListsServices) report.Gaps.Add("runs a release that lists no containers");
            _answers.Enqueue(new NodeServices(name, report));
            foreach (var gap in report.Gaps) _missing.Enqueue($"node {name} {gap}");
        }
        catch (OperationCanceledException)
        {
            _missing.Enqueue($"node {name} did not answer in time");
        }
        catch (Exception malformed) when (malformed is InvalidProtocolBufferException or JsonException)
        {
            _missing.Enqueue($"node {name} returned an invalid response");
        }
    }

    /// <summary>A node of 0.7.0 finds no service by its project or container.</summary>
    private async Task<ServiceReport> AskForAllAsync(Member node, CancellationToken late)
    {
        var request = new Request { ListServices = new ListServices(wanted) { Name = "" } };
        var answer = await cluster.Requests.AskAsync(node.Id, request, late);
        return answer.IsError ? new ServiceReport { Gaps = { $"did not answer: {answer.Error}" } }
            : ServiceReport.Parser.ParseFrom(answer.Json.Span);
    }

    /// <summary>Nodes of 0.6.0 and earlier count lines by stream and hour.</summary>
    private ServiceReport ReadOlder(Member node, StreamCounts counts, int since)
    {
        if (counts.Streams?.All(stream => stream is { Labels: not null, Hours: not null }) != true)
            throw new JsonException("a stream is incomplete");
        Interlocked.Increment(ref _olderNodes);
        var first = DateTimeOffset.UnixEpoch.AddHours(since).ToUnixTimeMilliseconds();
        var start = counts.HasEarlierLines ? first : Math.Max(first, counts.TopologySinceMs);
        var minutes = Math.Max(1, (time.GetUtcNow().ToUnixTimeMilliseconds() - start) / 60_000.0);
        var labelSets = new LabelSets();
        var services =
            from stream in counts.Streams
            let lane = node.State.Lanes.FirstOrDefault(
                known => known.Destination == stream.Destination && known.Tenant == stream.Tenant)
            where ServiceReporter.IsWanted(wanted, lane?.PushedAs ?? stream.Tenant)
            let labels = PushDecoder.ParseLabels(stream.Labels, labelSets)
            where labels is not null
            group stream by ServiceName.OfErrors(labels) into service
            let lines = service.GroupBy(stream => stream.Destination)
                .Max(copy => copy.SelectMany(stream => stream.Hours).Sum(hour => (double)hour.Entries))
            select new ServicePart { Name = service.Key, IsRead = true, LinesPerMinute = lines / minutes };
        return new ServiceReport { Services = { services } };
    }
}
