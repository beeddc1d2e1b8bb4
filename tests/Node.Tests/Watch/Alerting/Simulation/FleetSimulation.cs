using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.Alerting.Simulation;

/// <summary>One alert in a message. Times are seconds since the start of the simulation.</summary>
/// <param name="ResolvedAt">Null while it fires.</param>
internal sealed record Notice(int At, AlertRecord Alert, int ActiveAt, int FiredAt, int? ResolvedAt);

/// <summary>A time in which a host's counts did not reach the evaluator.</summary>
internal sealed record Outage(int Host, int From, int Until);

/// <summary>Two services that are healthy, fail and fall silent at random, on a fleet to which everything happens.
/// It records the lines and the messages.</summary>
internal sealed class FleetSimulation
{
    public const int Step = 2, GroupInterval = 300;

    /// <summary>Nothing goes wrong from then on, so that everything is delivered by the end.</summary>
    public const int CalmFrom = 1500, End = 2200;

    private static readonly string[] Apps = ["shop", "blog"], Moods = ["fine", "fine", "error", "silent"];

    private static readonly string[] Disturbances =
        ["stop", "kill", "cut", "block", "join", "failover", "crash", "edit", "clock", "host clock", "receiver"];

    private readonly Random _random;
    private readonly SimulatedFleet _fleet;
    private readonly List<(int At, Action Act)> _planned = [];
    private readonly List<HostRun> _hosts = [];
    private readonly Dictionary<string, (string Mood, int Host, int Until)> _moods = [];
    private readonly Dictionary<ulong, List<SimulatedLine>> _reports = [];
    private readonly List<SimulatedLine> _unsaved = [];
    private int _now, _editedUntil;

    public FleetSimulation(Random random)
    {
        _random = random;
        var receiver = SimulatedFleet.Receiver("webhook") with { GroupInterval = TimeSpan.FromSeconds(GroupInterval) };
        var options = new AlertingOptions
        {
            Receivers = [receiver],
            Rules = [.. Rules.Where(rule => rule.Kind == RuleKind.Short).Select(rule => new AlertRuleOptions
            {
                Name = rule.Name, Filter = rule.Expression, Window = TimeSpan.FromSeconds(rule.Window),
            })],
        };
        _fleet = new SimulatedFleet(options, WriteRules(" "))
        {
            StepSeconds = Step, ChangeReport = NoteArrival, Saved = _unsaved.Clear,
        };
        foreach (var host in _fleet.Hosts) Watch(host);
    }

    public static IReadOnlyList<ReferenceRule> Rules { get; } =
    [
        .. Apps.SelectMany(app => (ReferenceRule[])
        [
            new(RuleKind.Threshold, app, 60, For: app == "shop" ? 0 : 20), new(RuleKind.Short, app, 30),
            new(RuleKind.Ratio, app, 120), new(RuleKind.Absence, app, 60),
        ]),
    ];

    public List<SimulatedLine> Lines { get; } = [];

    public List<Notice> Notices { get; } = [];

    public List<Outage> Outages { get; } = [];

    /// <summary>For each second: nothing could be sent, because the evaluator or the receiver was down.</summary>
    public bool[] IsMute { get; } = new bool[End];

    /// <summary>When an evaluator began its term.</summary>
    public List<int> Terms { get; } = [0];

    /// <summary>What has happened, for the message of a failure.</summary>
    public List<string> Events { get; } = [];

    public void Run()
    {
        for (; _now < End; _now += Step)
        {
            var due = _planned.FindAll(one => one.At <= _now);
            _planned.RemoveAll(one => one.At <= _now);
            due.ForEach(one => one.Act());
            if (_now is > 20 and < CalmFrom && _random.Next(25) == 0) Disturb();
            foreach (var app in Apps) Log(app);
            _hosts.ForEach(Read);
            IsMute[_now] = IsMute[_now + 1] = _fleet.IsReceiverDown || !_fleet.State.IsEvaluating;
            var offset = _fleet.Clock.NowMs - _now * 1000L;
            _fleet.Run(Step);
            foreach (var alert in _fleet.Sent.SelectMany(message => message.Alerts))
            {
                Notices.Add(new Notice(
                    _now, alert, (int)((alert.ActiveAt - offset) / 1000), (int)((alert.FiredAt - offset) / 1000),
                    alert.ResolvedAt > 0 ? (int)((alert.ResolvedAt - offset) / 1000) : null));
            }

            _fleet.Sent.Clear();
        }
    }

    private static string WriteRules(string space) => "groups:\n- rules:\n" + string.Concat(
        Rules.Where(rule => rule.Kind != RuleKind.Short).Select(rule => $"  - {{alert: {rule.Name}, for: {rule.For}s, "
            + $"expr: '{rule.Expression.Replace(" ", space, StringComparison.Ordinal)}'}}\n"));

    private void Watch(SimulatedHost host)
    {
        var run = new HostRun(host, _hosts.Count);
        _hosts.Add(run);
        host.NoticedAfter = TimeSpan.FromSeconds(4);
        host.Sending = report =>
        {
            if (_reports.TryAdd(report.Id, [.. run.Unreported])) run.Unreported.Clear();
        };
    }

    private void NoteArrival(CountReport report)
    {
        foreach (var line in _reports[report.Id].Where(line => line.ReportedAt > _now))
        {
            line.ReportedAt = _now;
            _unsaved.Add(line);
        }
    }

    /// <summary>The shop runs on the even hosts, and the blog on the odd ones.</summary>
    private void Log(string app)
    {
        var hosts = _hosts.FindAll(run => Apps[run.Number % 2] == app);
        if (_moods.GetValueOrDefault(app).Until <= _now)
        {
            var next = _now >= CalmFrom ? "fine" : Moods[_random.Next(Moods.Length)];
            _moods[app] = (next, hosts[_random.Next(hosts.Count)].Number, _now + ChooseDuration());
        }

        var (mood, failing, _) = _moods[app];
        foreach (var run in hosts.Where(run => mood != "silent" && !run.IsOff))
        {
            Write(run, app, mood == "error" && run.Number == failing ? "error" : "order");
            if (_now < CalmFrom && _random.Next(150) == 0) Write(run, app, "panic");
        }
    }

    private void Write(HostRun run, string app, string text)
    {
        Lines.Add(new SimulatedLine(_now, run.Number, app, text));
        run.Unread.Add(Lines[^1]);
    }

    private void Read(HostRun run)
    {
        if (!run.Host.IsRunning || run.IsBlocked) return;
        foreach (var line in run.Unread)
        {
            run.Host.Read([line.Text], "", line.App, _now - line.WrittenAt);
            line.ReadAt = _now;
        }

        run.Unreported.AddRange(run.Unread);
        run.Unread.Clear();
    }

    private int ChooseDuration() => Step * _random.Next(3, _random.Next(2) == 0 ? 45 : 200);

    private void Disturb()
    {
        var run = _hosts[_random.Next(_hosts.Count)];
        var duration = Math.Min(ChooseDuration(), CalmFrom + 100 - _now);
        var kind = Disturbances[_random.Next(Disturbances.Length)];
        var step = TimeSpan.FromSeconds(_random.Next(-100_000, 100_000));
        if (kind is "stop" or "kill" or "cut" or "block")
        {
            if (!DisturbHost(run, kind, duration)) return;
        }
        else if (kind == "host clock" && run.Host.IsRunning) run.Host.Clock.Offset += step;
        else if (kind == "join" && _hosts.Count < 6) Join();
        else if (kind == "receiver" && !_fleet.IsReceiverDown)
        {
            _fleet.IsReceiverDown = true;
            _planned.Add((_now + duration, () => _fleet.IsReceiverDown = false));
        }
        else if (!_fleet.State.IsEvaluating) return;
        else if (kind is "failover" or "crash") FailOver(kind == "crash", duration / 8, step);
        else if (kind == "edit" && _now > _editedUntil) Edit(Math.Min(duration, 200));
        else if (kind == "clock")
        {
            _fleet.Clock.Offset += step;
            Terms.Add(_now);
        }
        else return;

        Events.Add($"{_now} {kind} h{run.Number} for {duration}");
    }

    private bool DisturbHost(HostRun run, string kind, int duration)
    {
        if (Outages.Exists(outage => outage.Host == run.Number && outage.Until >= _now)) return false;
        Outages.Add(new Outage(run.Number, _now, _now + duration));
        var host = run.Host;
        // A service logs while Weir restarts, but not while its machine is switched off.
        run.IsOff = kind == "stop" && duration > 90;
        run.IsBlocked = kind == "block";
        if (kind == "stop") host.Stop();
        else if (kind == "cut") host.CutOff();
        else if (kind == "block") _planned.Add((_now + 4, () => host.Reporter.NoteSources([""])));
        else
        {
            host.Kill();
            foreach (var line in Lines.Where(line => line.Host == run.Number && line.ReportedAt > _now))
                line.IsLost |= line.ReadAt <= _now;
        }

        _planned.Add((_now + duration, Recover));
        return true;

        void Recover()
        {
            run.IsOff = run.IsBlocked = false;
            if (!host.IsRunning) host.Start();
            host.Reconnect();
            host.Reporter.NoteSources([]);
        }
    }

    /// <summary>Its service panics at the boot.</summary>
    private void Join()
    {
        _fleet.Hosts.Add(new SimulatedHost($"h{_hosts.Count}", _fleet.Time));
        Watch(_fleet.Hosts[^1]);
        Outages.Add(new Outage(_hosts.Count - 1, _now, _now + 10));
        Write(_hosts[^1], Apps[(_hosts.Count - 1) % 2], "panic");
    }

    private void FailOver(bool isCrash, int downtime, TimeSpan offset)
    {
        if (!isCrash) _fleet.Save(isLast: true);
        _unsaved.ForEach(line => line.IsLost = true);
        _fleet.State.EndTerm();
        _planned.Add((_now + downtime, TakeOver));

        void TakeOver()
        {
            _fleet.TakeOver(offset);
            Terms.Add(_now);
        }
    }

    /// <summary>No edit changes the meaning: other spaces, a typo in each rule, invalid YAML or no file.</summary>
    private void Edit(int duration)
    {
        var spaced = WriteRules(new string(' ', _random.Next(1, 9)));
        string?[] edits = [spaced, spaced.Replace("for:", "fro:", StringComparison.Ordinal), "groups: [", null];
        _fleet.Edit(edits[_random.Next(edits.Length)]);
        _editedUntil = _now + duration + 100;
        _planned.Add((_now + duration, () => _fleet.Edit(spaced)));
    }

    private sealed record HostRun(SimulatedHost Host, int Number)
    {
        public List<SimulatedLine> Unread { get; } = [];

        public List<SimulatedLine> Unreported { get; } = [];

        public bool IsBlocked { get; set; }

        public bool IsOff { get; set; }
    }
}
