using System.Text;
using Weir.Node.Alerting.Evaluation;
using Weir.Node.Alerting.Notifying;
using Weir.Node.Alerting.Rules;
using Weir.Node.Alerting.State;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Alerting;

/// <summary>Three hosts that count, an evaluator and a receiver, on a manual clock and without a network.</summary>
internal sealed class SimulatedFleet : IHostInventory
{
    private const string Destination = "loki.write.default";

    private readonly LineCounting[] _counting;
    private readonly LabelSets _labels = new();
    private Evaluator _evaluator;
    private ulong _lastReport;

    /// <param name="fields">More fields of the rule, in YAML's flow style.</param>
    public SimulatedFleet(string expression, string fields = "", DateTimeOffset? start = null)
    {
        var path = Path.GetTempFileName();
        File.WriteAllText(path, $"groups: [{{rules: [{{alert: Test, expr: '{expression}', {fields}}}]}}]");
        Settings = new AlertSettings(new() { RuleFiles = [path] },
            name => name == AlertSettings.UrlVariable ? "http://127.0.0.1:1/" : "ntfy", null);
        File.Delete(path);
        Assert.Empty(Settings.Faults);
        Time = new ManualTime(start);
        Hosts = [.. Enumerable.Range(0, 3).Select(i => new Member(
            $"h{i}", default, MemberCondition.Alive, default, new() { Name = $"h{i}", Alerting = new() }))];
        _counting = [.. Hosts.Select(_ => new LineCounting(Time))];
        foreach (var counting in _counting) counting.Install(Settings.CounterList);
        _evaluator = new Evaluator(State, "w", Now);
    }

    public ManualTime Time { get; }

    public AlertSettings Settings { get; }

    public AlertState State { get; private set; } = new(new());

    public Member[] Hosts { get; }

    public HashSet<string> Retired { get; } = [];

    public List<Problem> Problems { get; } = [];

    public List<Notification> Sent { get; } = [];

    public bool IsReceiverDown { get; set; }

    public Action<CountReport> ChangeReport { get; set; } = _ => { };

    public List<Fault> Faults { get; private set; } = [];

    public List<AlertRecord> Firing => [.. State.Snapshot.Active.Values.Where(alert => alert.FiredAt > 0)];

    private long Now => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public void Write(int host, IEnumerable<string> lines, string tenant = "", string app = "shop", int ageSeconds = 0)
    {
        var stream = _labels.With(_labels.With(_labels.Empty, "app", app), "host", $"h{host}");
        var timestamp = UnixNanoseconds.Of(Time.GetUtcNow().AddSeconds(-ageSeconds));
        foreach (var chunk in lines.Chunk(1000))
        {
            using var batch = new LogBatch();
            foreach (var line in chunk) batch.Add(timestamp, stream, Encoding.UTF8.GetBytes(line), 0);
            _counting[host].Count(batch, Destination, new int[chunk.Length], [tenant]);
        }
    }

    public void SetReachable(int host, bool isReachable) =>
        Hosts[host] = Hosts[host] with { Condition = isReachable ? MemberCondition.Alive : MemberCondition.Gone };

    /// <summary>Another evaluator continues from the saved state.</summary>
    public void FailOver(int downSeconds = 0)
    {
        State.NoteChange(isUrgent: true);
        State = new AlertState(AlertSnapshot.Parser.ParseFrom(State.TakeChanges(Now, isEvaluator: true)));
        Time.Advance(TimeSpan.FromSeconds(downSeconds));
        _evaluator = new Evaluator(State, "w", Now);
    }

    /// <summary>Runs a round every 10 seconds. Each report arrives twice.</summary>
    public void Run(int seconds = 10)
    {
        for (; seconds > 0; seconds -= 10, Time.Advance(TimeSpan.FromSeconds(10)))
        {
            var reports = Hosts.Zip(_counting).Where(host => host.First is { IsLive: true, State.Alerting: not null })
                .Select(host => (host.First, Report(host.Second))).ToList();
            var round = new EvaluationRound(Settings, new(new Dictionary<string, string> { [Destination] = "" }), Now);
            Faults = _evaluator.Run(round, [.. reports, .. reports], Problems, () => Hosts, this);
            var schedule = new NotificationSchedule(State, Settings.Receivers[0], Now);
            foreach (var alerts in IsReceiverDown ? [] : schedule.FindDue())
            {
                Sent.Add(schedule.Create(alerts, ""));
                schedule.Confirm(alerts, Sent[^1]);
            }
        }
    }

    public bool IsRetired(string id) => Retired.Contains(id);

    public IReadOnlyList<InventoryHost> FindProblems() => [];

    public IEnumerable<InventoryHost> FindAbsent() => [];

    public IEnumerable<DepartedLedger> ReadLedgers(DateTimeOffset since) => [];

    public void Record(Member member, Goodbye? last = null) => throw new NotSupportedException();

    private CountReport Report(LineCounting counting)
    {
        var report = counting.TakeReport();
        (report.Id, report.Digest) = (++_lastReport, Settings.CounterList.Digest);
        ChangeReport(report);
        return report;
    }
}
