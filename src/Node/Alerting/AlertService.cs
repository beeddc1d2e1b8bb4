using Weir.Node.Alerting.Rules;
using Weir.Node.Alerting.State;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Alerting;

/// <summary>Alerting on one node: its settings, its loops and its faults. Every node has it, because hosts count for
/// the writers' rules. Without rules and receivers, it sleeps.</summary>
internal sealed class AlertService : IAsyncDisposable
{
    private const string Id = "alerts";
    private const long RereadEveryMs = 9000;

    /// <summary>Reports of many hosts share a round.</summary>
    private static readonly TimeSpan RoundGapMin = TimeSpan.FromMilliseconds(500);

    private readonly Lock _configuring = new();
    private readonly StateFile _stateFile, _countsFile;
    private readonly CountReporter _reporter;
    private readonly AlertLoop _loop;
    private readonly ComponentHealth _health;
    private volatile AlertSettings _settings = AlertSettings.None;
    private AlertingOptions? _block;
    private CancellationToken _stop;
    private bool _isPinned;
    private long _readAt;

    public AlertService(AlertContext node)
    {
        Context = node;
        _stateFile = new StateFile(Path.Combine(node.Folder, "alerts"), node.Time);
        _countsFile = new StateFile(Path.Combine(node.Folder, "alert-counts"), node.Time);
        State = new AlertState(_stateFile.Load(AlertSnapshot.Parser));
        Replication = new Replication(State, node.Cluster);
        _reporter = new CountReporter(node.Delivery.Taps.Counting, _countsFile, node.Time, node.Cluster.SendAsync);
        _loop = new AlertLoop(node, State, _stateFile, Replication, () => _settings);
        _health = new ComponentHealth(Id, node.Time, node.Events);
        (node.Cluster.ReceiveAlerts, node.Cluster.DescribeAlerts) = (Receive, Describe);
    }

    public AlertContext Context { get; }

    public AlertState State { get; }

    public Replication Replication { get; }

    public AlertSettings Settings => _settings;

    /// <summary>Shown beside the components while there is a fault.</summary>
    public IEnumerable<ComponentState> Shown =>
        _health.Current is { Faults.Count: > 0 } health ? [new(Id, Id, health, [], null, null, null)] : [];

    /// <param name="block">Null if the configuration has none.</param>
    /// <param name="pins">It comes from the local file of a managed host, so revisions must not replace it.</param>
    public void Configure(AlertingOptions? block, bool pins = false)
    {
        lock (_configuring)
        {
            // The graph removes the block at the stop, while the last lines are still counted.
            if (_stop.IsCancellationRequested || (_isPinned && !pins)) return;
            (_block, _isPinned) = (block, pins);
        }

        Reload();
    }

    /// <summary>Reads the rule files again.</summary>
    public void Reload()
    {
        ReadSettings();
        State.Wake.Set();
    }

    public Task RunAsync(Supervisor parent, CancellationToken stop)
    {
        _stop = stop;
        ReadSettings();
        return Task.WhenAll(
            parent.CreateChild(Id, "loop").RunAsync(EvaluateAsync, RestartPolicy.Forever, stop),
            parent.CreateChild("alert counts", "loop").RunAsync(_reporter.RunAsync, RestartPolicy.Forever, stop));
    }

    public async ValueTask DisposeAsync()
    {
        if (_stop.IsCancellationRequested) await _reporter.StopAsync();
    }

    private void ReadSettings()
    {
        lock (_configuring)
        {
            var block = Context.IsHost && _block is not null ? _block with { Rules = [], RuleFiles = [] } : _block;
            (_settings, _readAt) =
                (new AlertSettings(block, Environment.GetEnvironmentVariable, _settings), Context.Now);
            // A node alone needs no order, so it counts from its first line on.
            if (!Context.IsHost && !Context.IsWriter)
                _reporter.Follow(Context.Cluster.Self.Id, new CountOrder { Counters = _settings.CounterList });
        }
    }

    private async Task EvaluateAsync(CancellationToken cancel)
    {
        try
        {
            while (true)
            {
                var began = Context.Time.GetTimestamp();
                if (_settings.Options.RuleFiles.Count > 0 && Math.Abs(Context.Now - _readAt) >= RereadEveryMs)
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
        faults.AddRange(_settings.Faults.Append(_stateFile.Fault).Append(_countsFile.Fault).OfType<Fault>());
        if (Context.IsHost && _settings is { IsConfigured: true, Options.WhenCutOff: false })
            faults.Add(AlertFaults.UnusedOnHost.Create("alerting settings"));
        else if (Context.IsHost && _block?.Rules.Count + _block?.RuleFiles.Count > 0)
            faults.Add(AlertFaults.UnusedOnHost.Create("alert rules"));
        var before = _health.Current.Faults;
        if (faults.Count + before.Count > 0) _health.Report(faults, "");
        if (!_health.Current.Faults.SequenceEqual(before)) Context.Cluster.Presence.Changed();
    }

    private AlertingState Describe() => new()
    {
        Evaluator = _reporter.Evaluator,
        IsCounting = Context.Delivery.Taps.Counting.IsActive,
        IsEvaluating = _loop.IsEvaluating,
        SettingsDigest = Context.IsWriter ? _settings.Digest : "",
    };

    private void Receive(NodeMessage message)
    {
        if (!Context.IsHost && !Context.IsWriter && message.From != Context.Cluster.Self.Id) return;
        if (message.HasAlertCounts)
        {
            _loop.Receive(message.From, message.AlertCounts);
            return;
        }

        var control = AlertControl.Parser.ParseFrom(message.AlertControl);
        if (control.Order is { } order) _reporter.Follow(message.From, order);
        if (control.Snapshot is { } part)
            lock (State.Gate) Replication.Receive(message.From, part, _loop.IsEvaluating);
        if (_countsFile.Fault is not null || _health.Current.Faults.Count > 0) State.Wake.Set();
    }
}
