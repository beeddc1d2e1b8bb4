using Google.Protobuf;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.State;
using Weir.Node.Watch.HostChecks;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Watch.Alerting;

/// <summary>Runs this node's host checks, and judges the reports that the node is responsible for: those of the whole
/// fleet on a writer, and otherwise its own.</summary>
internal sealed class HostCoverage
{
    /// <summary>The component id under which the faults of the platforms are shown.</summary>
    public const string Id = "workloads";

    /// <summary>The pause between two judgements of the host reports on a writer: a fixed part, plus a part for each
    /// node. That is about 1 s in a small fleet, and 11 s with 5,000 hosts.</summary>
    private const long PauseMsMin = 900, PauseMsPerNode = 2;

    private readonly AlertContext _node;
    private readonly AlertState _state;
    private readonly HostChecker? _checker;
    private readonly PodErrors _podErrors;
    private readonly ComponentHealth _health;
    private long _judgedAt, _pauseMs;

    /// <param name="machine">Null if the node does not check its host.</param>
    public HostCoverage(AlertContext node, AlertState state, HostMachine? machine)
    {
        _node = node;
        _state = state;
        _podErrors = new PodErrors(AskAsync, state.Wake.Set, node.Time);
        _health = new ComponentHealth(Id, node.Time, node.Events);
        if (machine is null) return;
        _checker = new HostChecker(machine, node.Time, NoteReport)
        {
            Traces = node.Traces, Deployed = () => node.Cluster.Presence.Changed(),
            ListOrigins = node.ListOrigins,
        };
    }

    /// <summary>The host report that this node sends to the writers; empty outside a fleet.</summary>
    public ByteString Report => _node.IsHost || _node.IsWriter ? OwnReport : ByteString.Empty;

    public IReadOnlyList<IServicePlatform> Platforms => _checker?.Platforms ?? [];

    public Health Health => _health.Current;

    private ByteString OwnReport => _checker?.Report ?? ByteString.Empty;

    /// <summary>Runs this node's own checks.</summary>
    public Task RunAsync(Supervisor parent, Func<IReadOnlyList<ComponentState>> listComponents, CancellationToken stop)
    {
        if (_checker is null) return Task.CompletedTask;
        var child = parent.CreateChild("host checks", "loop");
        return child.RunAsync(cancel => _checker.RunAsync(child, listComponents, cancel), RestartPolicy.Forever, stop);
    }

    /// <summary>Updates the findings. A standalone node does this even if it evaluates no rules.</summary>
    public void Judge()
    {
        if ((_node.IsHost || _node.IsWriter) && !_state.IsEvaluating) return;
        if (_node.IsWriter && Math.Abs(_node.Now - _judgedAt) < _pauseMs) return;
        // The writers judge a host's report. A host that is cut off must not duplicate their notifications.
        var nodes = _node.IsHost ? [] : ListNodes();
        _judgedAt = _node.Now;
        _pauseMs = PauseMsMin + PauseMsPerNode * nodes.Count;
        var inventory = _node.IsWriter ? _node.Cluster.Members.Inventory : null;
        _podErrors.AddTo(nodes);
        _state.JudgeHosts(nodes.ToDictionary(one => one.Id), id => inventory?.IsRetired(id) == false);
    }

    /// <returns>The platforms that at least one of the judged nodes checks.</returns>
    public HashSet<PlatformKind> ListCheckedPlatforms() =>
        _node.IsHost ? [] : [.. ListNodes().SelectMany(node => node.Report.CheckedPlatforms)];

    /// <returns>The nodes, mounts and engines that the checks cannot inspect.</returns>
    public List<UncheckedPart> ListUnchecked()
    {
        var silent = _node.IsWriter ? ListSilent(Roster.Read(_node.Cluster.Members)) : [];
        var gaps = ListNodes().SelectMany(one =>
            one.Report.Gaps.Select(gap => new UncheckedPart(one.Name, gap.Subject, gap.Reason)));
        return [.. silent, .. gaps.OrderBy(gap => gap.Node, StringComparer.Ordinal)];
    }

    /// <returns>The nodes that should report their checks, and do not.</returns>
    public static IEnumerable<UncheckedPart> ListSilent(Roster roster) =>
        roster.Nodes.Select(DescribeSilence).OfType<UncheckedPart>();

    private static UncheckedPart? DescribeSilence(Member member)
    {
        if (member.Absence?.IsUnexpected == false) return null;
        if (!member.IsLive) return new UncheckedPart(member.State.Name, "", "the node is unreachable");
        return member.State.Alerting?.HostReport.IsEmpty == false ? null
            : new UncheckedPart(member.State.Name, "", "the node is starting");
    }

    private List<CheckedNode> ListNodes()
    {
        if (_node.IsWriter) return [.. _node.Cluster.Members.All.Select(CheckedNode.Read).OfType<CheckedNode>()];
        var self = _node.Cluster.Self;
        return CheckedNode.Read(self.Id, self.Name, isWriter: false, OwnReport) is { } own ? [own] : [];
    }

    private async Task<ContainerTrace?> AskAsync(string node, Request request, CancellationToken cancel)
    {
        var answer = await _node.Cluster.Requests.AskAsync(node, request, cancel);
        return answer.IsError ? null : ContainerTrace.Parser.ParseFrom(answer.Json.Span);
    }

    private void NoteReport()
    {
        var before = Health.Faults;
        var faults = Platforms.SelectMany(platform => platform.ListFaults()).ToList();
        if (faults.Count + before.Count > 0) _health.Report(faults, "");
        if (!Health.Faults.SequenceEqual(before)) _node.Cluster.Presence.Changed();
        // Wake the evaluation only outside a fleet. In a fleet, the report is sent with the node's next state, and
        // writers evaluate regularly.
        if (!_node.IsHost && !_node.IsWriter) _state.Wake.Set();
    }
}
