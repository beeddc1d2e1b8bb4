using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.Alerting.State;
using Weir.Node.Watch.HostChecks;
using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Foundation.Compatibility;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Watch.Alerting;

/// <summary>Alerting on one node: its settings, its loops and its faults. Every node has it, because hosts count for
/// the writers' rules. Without rules and receivers, it only judges the host checks.</summary>
internal sealed class AlertService : IAsyncDisposable
{
    private const string Id = "alerts";
    private const long RereadEveryMs = 9000;

    /// <summary>The minimum time between two evaluations, so that the reports of many hosts are handled
    /// together.</summary>
    private static readonly TimeSpan RoundGapMin = TimeSpan.FromMilliseconds(500);

    /// <summary>The lag from which a source counts as behind. A source's progress is checked every 10 s, and its lag is
    /// 0 at the first check that finds unread data. A lag of 5 s therefore means that the data has stayed unread from
    /// one check to the next.</summary>
    private static readonly TimeSpan LagMin = TimeSpan.FromSeconds(5);

    private readonly Lock _configuring = new();
    private readonly StateFile _stateFile, _kindsFile;
    private readonly CountReporter _reporter;
    private readonly SilenceBackup? _backup;
    private readonly CopyAlerts? _copies;
    private readonly AlertLoop _loop;
    private readonly ComponentHealth _health;
    private readonly Replication _replication;
    private readonly IDisposable _metric;
    private Func<IReadOnlyList<ComponentState>>? _listComponents;
    private AlertingOptions? _block;
    private CancellationToken _stop;
    private bool _isPinned;
    private long _readAt;

    /// <param name="machine">Null if the node does not check its host.</param>
    public AlertService(AlertContext node, HostMachine? machine)
    {
        Context = node;
        _stateFile = new StateFile(Path.Combine(node.Folder, "alerts"), node.Time);
        State = new AlertState(_stateFile.Load(AlertSnapshot.Parser), node.Cluster.Self.Id, node.Time);
        _kindsFile = new StateFile(Path.Combine(node.Folder, "alert-kinds"), node.Time);
        State.MergeKinds(_kindsFile.Load(StoredKinds.Parser), isSaved: true);
        if (node.ClusterFolder is not null)
        {
            _backup = new SilenceBackup(new StateFile(Path.Combine(node.ClusterFolder, "silences"), node.Time), State);
            _backup.Restore();
            _backup.Save(); // the state file in the spool folder can have silences that the backup lacks
        }

        if (node.Copies is not null)
        {
            _copies = new CopyAlerts(new StateFile(Path.Combine(node.Folder, "alert-copies"), node.Time), node.Time);
            _copies.Follow(node.Copies, State);
        }

        node.Delivery.Taps.Counting.IsBlocked = IsBlocked;
        _replication = new Replication(State, node.Cluster, node.Time);
        var countsFile = new StateFile(Path.Combine(node.Folder, "alert-counts"), node.Time);
        _reporter = new CountReporter(node.Delivery.Taps.Counting, countsFile, node.Time, node.Cluster.SendAsync);
        if (node.IsHost || node.IsWriter) _reporter.ExpectCounters();
        Hosts = new HostCoverage(node, State, machine);
        Receivers = new FleetReceivers(node, State);
        node.Cluster.TestReceivers = Receivers.ConnectAsync;
        _loop = new AlertLoop(
            node, State, _stateFile, _kindsFile, _replication, Hosts, Receivers.Paths, _backup, _copies);
        _metric = FiringGauge.Register(node.Events.Metrics, State);
        _health = new ComponentHealth(Id, node.Time, node.Events);
        (node.Cluster.ReceiveAlerts, node.Cluster.DescribeAlerts) = (Receive, Describe);
        // Without an alerting block, nothing else would install the rule of WEIR_NOTIFY_ON=errors before the sources
        // read their first lines.
        var hasTopics = Environment.GetEnvironmentVariable(NotifyOn.Variable) is { Length: > 0 };
        if (hasTopics && !node.Delivery.Taps.Counting.IsActive) ReadSettings();
    }

    public AlertContext Context { get; }

    public AlertState State { get; }

    public HostCoverage Hosts { get; }

    public FleetReceivers Receivers { get; }

    public AlertSettings Settings => State.Settings;

    /// <summary>The health of alerting and of the host checks, each listed like a component while it has a
    /// fault.</summary>
    public IEnumerable<ComponentState> Shown => [.. Show(Id, _health.Current), .. Show(HostCoverage.Id, Hosts.Health)];

    /// <param name="block">Null if the configuration has no <c>alerting</c> block.</param>
    /// <param name="pins">True if the block comes from the local file of a managed host, so that revisions must not
    /// replace it.</param>
    public void Configure(AlertingOptions? block, bool pins = false)
    {
        lock (_configuring)
        {
            // Ignore the removal of the block during shutdown, because the last lines are still being counted.
            if (_stop.IsCancellationRequested || (_isPinned && !pins)) return;
            (_block, _isPinned) = (block, pins);
        }

        Reload();
    }

    /// <summary>Reads the rule files again, and retries the alerts that receivers have rejected.</summary>
    public void Reload()
    {
        ReadSettings();
        State.NoteReload();
    }

    /// <returns>The silences by id, including those that have ended.</returns>
    public IReadOnlyDictionary<string, SilenceRecord> ListSilences() => State.List().Silences;

    public List<RunningRule> ListRules() => State.ListRules(Context.ListDestinations());

    public Task RunAsync(Supervisor parent, Func<IReadOnlyList<ComponentState>> listComponents, CancellationToken stop)
    {
        _stop = stop;
        _listComponents = listComponents;
        ReadSettings();
        return Task.WhenAll(
            Hosts.RunAsync(parent, listComponents, stop),
            parent.CreateChild(Id, "loop").RunAsync(EvaluateAsync, RestartPolicy.Forever, stop),
            parent.CreateChild("alert counts", "loop").RunAsync(_reporter.RunAsync, RestartPolicy.Forever, stop));
    }

    public async ValueTask DisposeAsync()
    {
        _metric.Dispose();
        if (_stop.IsCancellationRequested) await _reporter.ReportAsync(isLast: true);
    }

    private static ComponentState[] Show(string id, Health health) =>
        health.Faults.Count > 0 ? [new(id, id, health, [], null, null, null)] : [];

    private void ReadSettings()
    {
        lock (_configuring)
        {
            var block = Context.IsHost && _block is not null
                ? _block with { Rules = [], RuleFiles = [], TenantRules = "" } : _block;
            var counters = State.Configure(new AlertSettings(block, Environment.GetEnvironmentVariable, Settings));
            _readAt = Context.Now;
            // A node outside a fleet has no evaluator to send it the counters. It installs them itself, so that it
            // counts from its first line.
            if (!Context.IsHost && !Context.IsWriter)
                _reporter.Follow(Context.Cluster.Self.Id, new CountOrder { Counters = counters });
        }
    }

    private async Task EvaluateAsync(CancellationToken cancel)
    {
        try
        {
            while (true)
            {
                var began = Context.Time.GetTimestamp();
                if (Settings.Options.HasRuleFiles && Math.Abs(Context.Now - _readAt) >= RereadEveryMs)
                    ReadSettings();
                Report(await _loop.RunRoundAsync());
                await State.Wake.WaitAsync(_loop.GetRest(), Context.Time, cancel);
                if (RoundGapMin - Context.Time.GetElapsedTime(began) is { Ticks: > 0 } left)
                    await Task.Delay(left, Context.Time, cancel);
            }
        }
        finally
        {
            await _loop.StopAsync();
        }
    }

    private void Report(List<Fault> faults)
    {
        var storage = _stateFile.HasFailed && HasOnlyUnsentFindings() ? null : _stateFile.Fault;
        Fault?[] ofFiles = [storage, _kindsFile.Fault, _backup?.Fault, _copies?.Fault, _reporter.Fault];
        faults.AddRange(Settings.Faults.Concat(ofFiles).OfType<Fault>());
        if (Context.IsHost && Settings is { IsConfigured: true, Options.WhenCutOff: false })
            faults.Add(AlertFaults.UnusedOnHost.Create("alerting settings"));
        else if (Context.IsHost && _block is { Rules.Count: > 0 } or { HasRuleFiles: true })
            faults.Add(AlertFaults.UnusedOnHost.Create("alert rules"));
        else if (Context.IsHost && _block?.HostChecks is not null)
            faults.Add(AlertFaults.UnusedOnHost.Create("host check settings"));
        var before = _health.Current.Faults;
        if (faults.Count + before.Count > 0) _health.Report(faults, "");
        if (!_health.Current.Faults.SequenceEqual(before)) Context.Cluster.Presence.Changed();
    }

    /// <summary>Whether the state holds only findings that nobody asked to be notified of. A failure to save them, as
    /// on a full disk, is then no fault, because the next start finds them again.</summary>
    private bool HasOnlyUnsentFindings()
    {
        if (Settings.HostChecks is not null || Settings.SendsWorkloads || Settings.Rules.Count > 0) return false;
        var listing = State.List();
        return listing.Silences.Count == 0 && listing.Active.All(HostCheckKind.IsFinding);
    }

    /// <summary>Returns the alerting part of the node's state. It is called regularly, so it also records which sources
    /// are behind, without a separate timer.</summary>
    private AlertingState Describe()
    {
        var isCounting = Context.Delivery.Taps.Counting.IsActive;
        if (isCounting && _listComponents is { } list)
            _reporter.NoteSources([.. list().Where(IsBehind).Select(source => source.Id)]);
        var state = new AlertingState
        {
            Evaluator = _reporter.Evaluator,
            HostReport = Hosts.Report,
            IsCounting = isCounting,
            IsEvaluating = State.IsEvaluating,
            SettingsDigest = Context.IsWriter ? Settings.Digest : "",
        };
        return PreviousRelease.AddFlags(state, Context.IsWriter);
    }

    private bool IsBehind(ComponentState component) =>
        component.Progress?.Lag >= LagMin || (ComponentKinds.IsSource(component.Name) && IsBlocked(component.Id));

    private bool IsBlocked(string source)
    {
        var held = Context.Events.HeldSources;
        return Context.Events.SpoolTrouble is not null || held.Backlogged.ContainsKey(source)
            || held.HolderOf(source) is not null;
    }

    private void Receive(NodeMessage message)
    {
        if (!Context.IsHost && !Context.IsWriter && message.From != Context.Cluster.Self.Id) return;
        if (message.HasAlertCounts)
        {
            _loop.Receive(message.From, message.AlertCounts);
            return;
        }

        if (message.HasAlertRelay)
        {
            var relayed = RelayMessage.Parser.ParseFrom(message.AlertRelay);
            if (Context.IsWriter) _ = Receivers.Relay.ReceiveAsync(message.From, relayed, _stop);
            return;
        }

        var control = AlertControl.Parser.ParseFrom(message.AlertControl);
        if (control.Order is { } order) _reporter.Follow(message.From, order);
        else _replication.Receive(message.From, control);
        if (_reporter.Fault is not null || _health.Current.Faults.Count > 0) State.Wake.Set();
    }
}
