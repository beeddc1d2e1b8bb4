using System.Collections.Concurrent;
using Google.Protobuf;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Compatibility;

namespace Weir.Node.Watch.Services;

/// <summary>Collects the services of the running nodes, and merges them into the response to one request.</summary>
/// <param name="isLimited">The caller may see only the wanted tenants.</param>
internal sealed class FleetServices(
    Participation cluster, ListServices wanted, TimeProvider time, bool isLimited = false)
{
    private readonly Roster _roster = Roster.Read(cluster.Members, wanted.Tenants, isLimited);
    private readonly ConcurrentQueue<NodeServices> _answers = new();
    private readonly ConcurrentQueue<string> _missing = new();

    /// <summary>Whether the list is for <c>--check</c>. All rows then include their containers.</summary>
    public bool IsCheck { get; init; }

    public TroubleSilences? Silences { get; init; }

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
        var rows = ServiceRows.Merge(_answers, findings, showsDetails, wanted.Name, IsCheck, Silences);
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
            var count = _answers.Except(silent).Count(node => node.Report.CheckedPlatforms.Contains(kind));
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

        // Consider only services that logged in the last day. A store does not list the others, so the advice to enable
        // it would not help them.
        var recent = rows.Where(row => (row.LastLineAgeSeconds ?? 0) < ServiceLimits.ListedFor.TotalSeconds);
        var metered = recent.Where(row => row.LinesPerMinute >= 0);
        if (!wanted.OnlyNames && metered.Any(row => row.Errors is null))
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
            var request = new Request { ListServices = PreviousRelease.AddFlags(wanted) };
            var answer = await cluster.Requests.AskAsync(node.Id, request, late);
            if (answer.IsError)
            {
                _missing.Enqueue($"node {name} did not answer: {answer.Error}");
                return;
            }

            var report = ServiceReport.Parser.ParseFrom(answer.Json.Span);
            _answers.Enqueue(new NodeServices(name, report));
            foreach (var gap in report.Gaps) _missing.Enqueue($"node {name} {gap}");
        }
        catch (OperationCanceledException)
        {
            _missing.Enqueue($"node {name} did not answer in time");
        }
        catch (InvalidProtocolBufferException)
        {
            _missing.Enqueue($"node {name} returned an invalid response");
        }
    }
}
