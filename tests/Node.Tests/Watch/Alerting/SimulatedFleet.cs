using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.Alerting.State;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>Three hosts that count, an evaluator and receivers, on a manual clock and without a network.</summary>
internal sealed class SimulatedFleet : IHostInventory
{
    private const string Self = "w";

    private readonly string _path = Path.Combine(Path.GetTempPath(), $"weir-rules-{Guid.NewGuid():N}.yaml");
    private string? _rules;
    private byte[] _saved = [], _savedKinds = [];
    private TimeSpan _offsetAtSave;

    /// <summary>Has one rule, named Test, and a chat as its receiver.</summary>
    /// <param name="fields">More fields of the rule, in YAML's flow style.</param>
    public SimulatedFleet(string expression, string fields = "", DateTimeOffset? start = null)
        : this(SendTo(Receiver("ntfy")), Rule(expression, fields), start) =>
        Assert.Empty(Settings.Faults);

    /// <param name="rules">The text of its rule file.</param>
    public SimulatedFleet(AlertingOptions options, string rules = "groups: []", DateTimeOffset? start = null)
    {
        Time = new ManualTime(start);
        Clock = new NodeClock(Time);
        Options = options with { RuleFiles = [_path] };
        Hosts = [.. Enumerable.Range(0, 3).Select(i => new SimulatedHost($"h{i}", Time))];
        State = new AlertState(new(), Self, Clock);
        State.StartTerm();
        var counters = Edit(rules);
        foreach (var host in Hosts) host.Follow(Self, new() { Counters = counters, AsksReport = true });
    }

    public ManualTime Time { get; }

    /// <summary>The evaluator's.</summary>
    public NodeClock Clock { get; private set; }

    /// <summary>Applies at the next <see cref="Edit"/>.</summary>
    public AlertingOptions Options { get; set; }

    /// <summary>The environment. It applies at the next <see cref="Edit"/>.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>The <c>tenant_id</c> of the evaluator's endpoint.</summary>
    public string DefaultTenant { get; set; } = "";

    private LogDestinations Destinations =>
        new(new Dictionary<string, string> { [SimulatedHost.Destination] = DefaultTenant });

    public AlertSettings Settings => State.Settings;

    public AlertState State { get; private set; }

    public AlertSnapshot Snapshot => AlertSnapshot.Parser.ParseFrom(State.Serialize());

    public List<SimulatedHost> Hosts { get; }

    public HashSet<string> Retired { get; } = [];

    public List<Problem> Problems { get; } = [];

    /// <summary>The accepted messages.</summary>
    public List<Notification> Sent { get; } = [];

    /// <summary>The same, with their receivers.</summary>
    public List<(string Receiver, Notification Message)> Delivered { get; } = [];

    public CopyAlerts? Copies { get; set; }

    public bool IsReceiverDown { get; set; }

    /// <summary>Gives a receiver's status for a message.</summary>
    public Func<Notification, int> Answer { get; set; } = _ => 200;

    public Action<CountReport> ChangeReport { get; set; } = _ => { };

    public Action Saved { get; set; } = () => { };

    public int StepSeconds { get; init; } = 10;

    public List<Fault> Faults { get; private set; } = [];

    public List<AlertRecord> Firing => [.. State.List().Active.Where(alert => alert.FiredAt > 0)];

    public static string Rule(string expression, string fields = "") =>
        $"groups: [{{rules: [{{alert: Test, expr: '{expression}', {fields}}}]}}]";

    public static AlertReceiverOptions Receiver(string type) =>
        new() { Name = type, Type = type, Url = new Secret("http://127.0.0.1:1/") };

    public static AlertingOptions SendTo(AlertReceiverOptions receiver) => new() { Receivers = [receiver] };

    /// <returns>A line for each message, such as "firing warning, resolved critical".</returns>
    public List<string> Told(string receiver = "", string label = "severity") =>
    [
        .. Delivered.Where(one => receiver.Length == 0 || one.Receiver == receiver).Select(one => string.Join(
            ", ", one.Message.Alerts.Select(alert =>
                (alert.IsRemoved ? "removed " : alert.ResolvedAt > 0 ? "resolved " : "firing ")
                + alert.Labels.GetValueOrDefault(label)).Select(text => text.TrimEnd()))),
    ];

    /// <param name="rules">The text of the rule file; null removes the file.</param>
    public CounterList Edit(string? rules)
    {
        _rules = rules;
        if (rules is not null) File.WriteAllText(_path, rules);
        var settings = new AlertSettings(Options, name => Variables.GetValueOrDefault(name), Settings);
        File.Delete(_path);
        return State.Configure(settings);
    }

    public void Write(
        int host, IEnumerable<string> lines, string tenant = "", string app = "shop", int ageSeconds = 0) =>
        Hosts[host].Read(lines, tenant, app, ageSeconds);

    /// <summary>The evaluator stops, and another one continues from its state.</summary>
    /// <param name="change">Changes the state on its way.</param>
    public void FailOver(int downSeconds = 0, Action<AlertSnapshot>? change = null)
    {
        Save(isLast: true);
        Time.Advance(TimeSpan.FromSeconds(downSeconds));
        TakeOver(Clock.Offset, change);
    }

    /// <summary>This writer starts again, and loads its file.</summary>
    public void Restart(int downSeconds, Action<AlertSnapshot> changeFile)
    {
        Save(isLast: true);
        Time.Advance(TimeSpan.FromSeconds(downSeconds));
        var snapshot = AlertSnapshot.Parser.ParseFrom(_saved);
        changeFile(snapshot);
        State = new AlertState(snapshot, Self, Clock);
        State.MergeKinds(StoredKinds.Parser.ParseFrom(_savedKinds), isSaved: true);
        State.StartTerm();
        Edit(_rules);
    }

    /// <summary>Another writer continues from the last save.</summary>
    /// <param name="offset">Of its clock.</param>
    public void TakeOver(TimeSpan offset, Action<AlertSnapshot>? change = null)
    {
        var snapshot = AlertSnapshot.Parser.ParseFrom(_saved);
        change?.Invoke(snapshot);
        Clock = new NodeClock(Time) { Offset = offset };
        State = new AlertState(new(), Self, Clock);
        State.MergeKinds(StoredKinds.Parser.ParseFrom(_savedKinds), isSaved: true);
        State.Merge(snapshot, isFromEvaluator: true, (Time.GetUtcNow() + _offsetAtSave).ToUnixTimeMilliseconds());
        State.StartTerm();
        Edit(_rules);
    }

    /// <param name="each">Runs before each round.</param>
    public void Run(int seconds = 10, Action? each = null)
    {
        for (; seconds > 0; seconds -= StepSeconds, Time.Advance(TimeSpan.FromSeconds(StepSeconds)))
        {
            each?.Invoke();
            Step();
        }
    }

    /// <summary>Runs one round, and leaves the clock alone.</summary>
    public void Step()
    {
        foreach (var host in Hosts) host.Report();
        if (State.IsEvaluating) RunRound();
        foreach (var host in Hosts) host.Outbox.Clear();
    }

    public void Save(bool isLast)
    {
        _savedKinds = State.TakeKinds() ?? _savedKinds;
        if (State.TakeChanges(isLast) is not { } changed) return;
        _saved = changed;
        _offsetAtSave = Clock.Offset;
        Saved();
    }

    public bool IsLoaded => true;

    public IEnumerable<InventoryHost> ListNodes() => [];

    public bool IsUnreachable(string writer) => false;

    public string? FindWriterAddress(string id) => null;

    public bool IsRetired(string id) => Retired.Contains(id);

    public IEnumerable<DepartedLedger> ReadLedgers(DateTimeOffset since, bool needsTenants) => [];

    public void Record(Member member, Goodbye? last = null) => throw new NotSupportedException();

    /// <summary>Each report arrives twice.</summary>
    private void RunRound()
    {
        var reports = Hosts.SelectMany(host => host.Outbox.Select(report => (host.Member, Report: report))).ToList();
        reports.ForEach(one => ChangeReport(one.Report));
        var output = State.Evaluate(Destinations, new(
            [.. reports.SelectMany(one => Enumerable.Repeat(one, 2))], Problems,
            () => new Roster(Hosts.ConvertAll(host => host.Member), this, default))
        {
            Abandoned = Copies?.TakeAbandoned() ?? [],
        });
        Faults = output.Faults;
        Save(isLast: false);
        foreach (var (id, order) in output.Orders) Hosts.Find(host => host.State.Name == id)!.Follow(Self, order);
        foreach (var receiver in Settings.Receivers)
        {
            var sender = new MessageSender(State, receiver, message => Task.FromResult(Post(receiver, message)));
            while (State.FindDue(receiver) is { } due)
                if (sender.SendAsync(due).GetAwaiter().GetResult().Failure is not null) break;
        }

        Save(isLast: false);
    }

    private SendOutcome Post(AlertReceiver receiver, Notification message)
    {
        var status = IsReceiverDown ? 503 : Answer(message);
        if (status != 200) return new(AlertFaults.ReceiverFailing.Create(receiver.Name).With("status", status));
        Sent.Add(message);
        Delivered.Add((receiver.Name, message));
        return default;
    }
}
