using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Weir.Node.Operate.Status;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.Alerting.State;
using Weir.Node.Watch.HostChecks;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Watch.Alerting;

/// <summary>The parts of a node that alerting depends on. On a standalone node, or a node that uses RabbitMQ, alerting
/// covers only that node.</summary>
/// <param name="Folder">The folder of the state files.</param>
/// <param name="HasSingleton">Whether this writer runs the cluster singleton. Null unless the node is a writer of a
/// fleet.</param>
/// <param name="IsCutOff">Whether this host is cut off from the writers. Null unless the node is a host of a
/// fleet.</param>
internal sealed record AlertContext(
    Participation Cluster, NodeDelivery Delivery, string Folder, NodeEvents Events, TimeProvider Time,
    Func<bool>? HasSingleton, Func<bool>? IsCutOff)
{
    /// <summary>Adds a search filter and an error line to the host checks' readings about containers. Null if the node
    /// does not check its host.</summary>
    public ContainerTraces? Traces { get; init; }

    /// <inheritdoc cref="HostChecker.ListOrigins"/>
    public Func<List<ServiceOrigin>> ListOrigins { get; init; } = () => [];

    /// <summary>The folder that operators back up. Null unless the node is a writer of a fleet.</summary>
    public string? ClusterFolder { get; init; }

    /// <summary>Detects another process that runs with this writer's id. Null unless the node is a writer of a
    /// fleet.</summary>
    public CopyWatch? Copies { get; init; }

    public bool IsWriter => HasSingleton is not null;

    public bool IsHost => IsCutOff is not null;

    public long Now => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public LogDestinations ListDestinations() => new(Delivery.Destinations
        .Where(one => FragmentKinds.Of(one.Id) == FragmentKind.LokiPush)
        // A writer does not apply the component's tenant_id to the lines of hosts.
        .ToDictionary(one => one.Id, one => one.Settings.TenantOf(IsWriter ? "" : one.Settings.TenantChoice.Id)));
}

/// <summary>Evaluates, saves, replicates and notifies, in this order. A writer without the singleton only saves and
/// replicates.</summary>
[SuppressMessage("Design", "CA1001", Justification = "StopAsync ends each term, and another one can follow.")]
internal sealed class AlertLoop(
    AlertContext node, AlertState state, StateFile file, StateFile kindsFile, Replication replication,
    HostCoverage hosts, ReceiverPaths paths, SilenceBackup? backup, CopyAlerts? copies)
{
    /// <summary>The size limit for count reports that are queued for the next evaluation. Senders repeat the reports
    /// that do not fit.</summary>
    private const int InboxBytesMax = 64 << 20;

    /// <summary>A new evaluator waits this long for a newer state from the other writers.</summary>
    private const long HandoverMs = 2000;

    private static readonly TimeSpan RestMax = TimeSpan.FromSeconds(10), RestMin = TimeSpan.FromSeconds(1);

    private readonly OverviewRoutes _overview = new(node.Cluster, node.Time);
    private readonly Lock _inboxGate = new();
    private Dictionary<string, ByteString> _inbox = [];
    private Task<ClusterOverview>? _reading;
    private Notifier? _notifier;
    private long _inboxBytes, _problemsReadAt, _electedAt;

    public void Receive(string sender, ByteString report)
    {
        lock (_inboxGate)
            if (_inboxBytes < InboxBytesMax && _inbox.TryAdd(sender, report)) _inboxBytes += report.Length;
        state.Wake.Set();
    }

    /// <returns>The faults of the evaluation and of the receivers.</returns>
    public async Task<List<Fault>> RunRoundAsync()
    {
        var settings = state.Settings;
        await FollowRoleAsync(settings);
        var reports = TakeReports();
        var output = new RoundOutput([], []);
        if (state.IsEvaluating)
        {
            var problems = await PollProblemsAsync(settings);
            // Read the members before the evaluation. Reading them calls back into alerting for this node's state,
            // which must not happen during the evaluation.
            var members = node.Cluster.Members;
            var input = new RoundInput(reports, problems, () => ReadRoster(members))
            {
                Abandoned = copies?.TakeAbandoned() ?? [],
            };
            output = state.Evaluate(node.ListDestinations(), input);
        }

        hosts.Judge();
        await SaveAsync();
        foreach (var (id, order) in output.Orders)
            await node.Cluster.SendAsync(
                id, new() { AlertControl = new AlertControl { Order = order }.ToByteString() });
        if (_notifier is not null) await _notifier.DispatchAsync();
        return [.. output.Faults, .. _notifier?.Faults ?? [], .. CompareWriters(settings)];
    }

    /// <summary>Returns the nodes whose counts are evaluated. A writer uses the whole fleet, a standalone node only
    /// itself, and a host none.</summary>
    private Roster ReadRoster(Members members)
    {
        if (node.IsWriter) return Roster.Read(members);
        var self = node.IsHost ? null : members.Find(node.Cluster.Self.Id);
        return new Roster(self is null ? [] : [self], inventory: null, members.Now);
    }

    /// <returns>How long the loop may sleep if nothing wakes it.</returns>
    public TimeSpan GetRest()
    {
        var settings = state.Settings;
        if (node.IsWriter) return settings.IsConfigured ? RestMin : RestMax;
        if (!state.IsEvaluating) return Timeout.InfiniteTimeSpan;
        var rest = state.GetRest(GetProblemInterval(settings));
        return rest == TimeSpan.Zero ? RestMin : CommonPeriod.Rest(rest, node.Time);
    }

    /// <summary>Ends this node's term as the evaluator, and sends its last state to the other writers.</summary>
    public async Task StopAsync()
    {
        if (_notifier is not null) await _notifier.DisposeAsync();
        _notifier = null;
        await SaveAsync(isLast: true);
        state.EndTerm();
    }

    private static TimeSpan GetProblemInterval(AlertSettings settings) =>
        new(Math.Clamp(settings.Options.ProblemsFor.Ticks / 4, RestMin.Ticks, RestMax.Ticks));

    /// <summary>Starts or stops evaluating on this node when its role changes. The writer with the cluster singleton
    /// evaluates even without settings, to withdraw earlier rules from the hosts.</summary>
    private async Task FollowRoleAsync(AlertSettings settings)
    {
        var isElected = node.HasSingleton?.Invoke()
            ?? (node.IsHost ? settings.Options.WhenCutOff : settings.IsConfigured);
        _electedAt = !isElected ? 0 : _electedAt == 0 ? node.Now : _electedAt;
        if (!isElected && state.IsEvaluating) await StopAsync();
        if (!isElected || state.IsEvaluating) return;
        if (node.IsWriter && Math.Abs(node.Now - _electedAt) < HandoverMs) return;
        state.StartTerm();
        _notifier = new Notifier(state, paths, node.Events, node.Time);
    }

    private List<(Member, CountReport)> TakeReports()
    {
        Dictionary<string, ByteString> inbox;
        lock (_inboxGate) (inbox, _inbox, _inboxBytes) = (_inbox, [], 0);
        var (reports, members) = (new List<(Member, CountReport)>(), inbox.Count > 0 ? node.Cluster.Members : null);
        foreach (var (id, bytes) in inbox)
        {
            try
            {
                if (members!.Find(id) is { } sender) reports.Add((sender, CountReport.Parser.ParseFrom(bytes)));
            }
            catch (InvalidProtocolBufferException)
            {
                new MembershipEvents(node.Events).NodeMessageSkipped("malformed", $"alert counts from {id}");
            }
        }

        return reports;
    }

    /// <summary>Reads the problems from the cluster overview in the background, so that a slow node does not delay the
    /// evaluation of rules.</summary>
    /// <returns>Null if there is no new overview.</returns>
    private async Task<IEnumerable<Problem>?> PollProblemsAsync(AlertSettings settings)
    {
        if (!settings.IsConfigured || settings.Options.Problems == AlertedProblems.None
            || node.IsCutOff?.Invoke() == false)
            return [];
        var interval = GetProblemInterval(settings);
        if (_reading is null && Math.Abs(node.Now - _problemsReadAt) >= 0.9 * interval.TotalMilliseconds)
        {
            (_reading, _problemsReadAt) = (_overview.ReadAsync(linesKeptFor: 3 * interval), node.Now);
            if (!_reading.IsCompleted) _ = _reading.ContinueWith(_ => state.Wake.Set(), TaskScheduler.Default);
        }

        if (_reading is not { IsCompleted: true } read) return null;
        _reading = null;
        var overview = await read;
        // With RabbitMQ, the overview also includes other nodes, whose problems are filtered out.
        return node.IsWriter ? overview.AllProblems : overview.AllProblems
            .Where(problem => problem.Nodes?.Contains(overview.Node)
                ?? (problem.Node == overview.Node || (problem.Node.Length == 0 && !node.Delivery.UsesBroker)))
            .Select(problem => problem with { Node = overview.Node, Nodes = null });
    }

    private async Task SaveAsync(bool isLast = false)
    {
        if (state.TakeKinds(kindsFile.HasFailed) is { } kinds) kindsFile.Write(kinds);
        var changed = state.TakeChanges(isLast, hasFailed: file.HasFailed);
        if (changed is not null) file.Write(changed);
        if (changed is not null || backup?.Fault is not null) backup?.Save();
        copies?.Save();
        if (changed is not null) node.Copies?.NoteAlertsChanged();
        if (node.IsWriter) await replication.SendAsync(changed, state.IsEvaluating);
    }

    private IEnumerable<Fault> CompareWriters(AlertSettings settings) =>
        from id in node.IsWriter && state.IsEvaluating ? node.Cluster.Members.Writers : []
        let writer = node.Cluster.Members.Find(id)?.State
        where id != node.Cluster.Self.Id && writer?.Alerting is { } other && other.SettingsDigest != settings.Digest
        select AlertFaults.WritersDiffer.Create(writer.Name).With("evaluator", node.Cluster.Self.Name);
}
