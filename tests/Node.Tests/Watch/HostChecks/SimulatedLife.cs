using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Weir.Node.Collect.Docker;
using Weir.Node.Watch.HostChecks.Containers;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.Tests.Watch.HostChecks;

/// <summary>An engine that behaves as Docker 26 does, and a Weir that keeps its record, without I/O.</summary>
/// <remarks>The containers <c>a</c> and <c>b</c> belong to the service under test. <c>web</c>, <c>x</c> and <c>y</c>
/// are other services of its project, and only <c>web</c> has a restart policy. <c>next</c> awaits the success of
/// the service, <c>hook</c> is its <c>pre_start</c> hook, and <c>y</c> awaits the health of <c>x</c>.</remarks>
internal sealed class SimulatedLife
{
    /// <summary>The steps that give later containers of the service a dependency.</summary>
    private static readonly Dictionary<string, string> Dependencies = new()
    {
        ["needs-health"] = "x:service_healthy", ["needs-job"] = "x:service_completed_successfully",
        ["needs-y"] = "y:service_started",
    };

    private readonly List<Container> _containers = [];
    private readonly List<Message> _events = [];
    private readonly string _labels;
    private readonly string _policy;
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch.AddDays(1000);
    private ExitClassifier _classifier = new();
    private ContainerLives? _lives;
    private bool _isWeirOn = true;
    private bool _isHalting;
    private int _created;
    private string? _dependency;

    public SimulatedLife(string labels, string policy)
    {
        _labels = labels;
        _policy = policy;
        Connect();
    }

    public EngineRecord Record { get; private set; } = new();

    public long Now => _now.ToUnixTimeMilliseconds();

    public int Requests { get; private set; }

    /// <summary>Whether the service has had a finding at any time.</summary>
    public bool HasAlerted { get; private set; }

    public bool IsAlerting => FindOutage() is { } outage && ServiceJudge.GetAlertAt(outage) <= Now;

    public Outage? FindOutage() =>
        OutageRules.Decide(Record, Now).SingleOrDefault(outage => outage.Instance is "a" or "b");

    /// <summary>The crashes, kills for memory and failed health checks.</summary>
    public List<HostReading> ReadHistory()
    {
        var history = new ContainerHistory(Record);
        history.TakeList(List());
        return history.Read(_now);
    }

    public List<ContainerListResponse> List() => _containers.ConvertAll(container => container.List());

    /// <summary>The truth: the container has crashed or was lost, and nobody has started or stopped it since.</summary>
    public bool HasFailed(string name) => _containers.Exists(known => known.Name == name && known.HasFailed);

    public void RestartWeir()
    {
        Disconnect();
        Connect();
    }

    /// <param name="step">Seconds to wait, something that happens to the host, or <c>[CONTAINER:]ACTION[=VALUE]</c>.
    /// </param>
    public void Play(string step)
    {
        _now += TimeSpan.FromMilliseconds(1);
        switch (step)
        {
            case "off" or "on":
                _isWeirOn = step == "on";
                RestartWeir();
                break;
            case "upgrade": // from a release without a record
                Record = new EngineRecord();
                RestartWeir();
                break;
            case "forget": // the engine keeps only 256 events
                _events.Clear();
                break;
            case "prune":
                _now += TimeSpan.FromMilliseconds(30);
                foreach (var container in _containers.FindAll(known => known.State is "exited" or "created"))
                    Act(container.Name, "destroy", null);
                Send(new Container("", "", "", "reclaimed=0", "no", _now), "prune");
                break;
            case "needs-health" or "needs-job" or "needs-y":
                _dependency = Dependencies[step];
                break;
            case "halt": // systemd is stopping until the next boot
                _isHalting = true;
                break;
            case "cut":
                _lives = null;
                Boot();
                break;
            case "reboot" or "engine":
                _isHalting = true;
                if (step == "reboot") Disconnect();
                foreach (var container in _containers.Where(known => known.State == "running"))
                {
                    Terminate(container, "0");
                    Send(container, "stop");
                }

                Disconnect();
                Boot();
                break;
            case [>= '0' and <= '9', ..]:
                Wait(int.Parse(step, CultureInfo.InvariantCulture));
                break;
            default:
                var words = (step.Contains(':') ? step : $"a:{step}").Split(':', '=');
                Act(words[0], words[1], words.ElementAtOrDefault(2));
                break;
        }
    }

    private void Act(string name, string action, string? value)
    {
        var container = _containers.Find(known => known.Name == name) ?? Create(name, value ?? "1");
        switch (action)
        {
            case "create":
                break;
            case "start":
                Start(container);
                break;
            case "state": // without an event
                container.State = value!;
                break;
            case "health":
                container.Health = value;
                if (value != "starting") Send(container, $"health_status: {value}");
                break;
            case "interval": // of the health check, in seconds
                container.Health = "starting";
                container.CheckIntervalNs = int.Parse(value!, CultureInfo.InvariantCulture) * UnixNanoseconds.PerSecond;
                break;
            case "check": // it fails, but not often enough to change the health
                container.CheckedAt.Add(_now);
                break;
            case "break":
                container.IsBroken = true;
                break;
            case "die":
                Exit(container, value!);
                if (container.IsRestarted) container.State = "restarting";
                break;
            case "stop":
                if (container.State == "running") Terminate(container, value ?? "0");
                container.State = "exited";
                container.IsStoppedByHand = true;
                container.HasFailed = false;
                Send(container, "stop");
                break;
            default:
                if (action == "kill") container.IsStoppedByHand = true;
                if (action == "destroy") _containers.Remove(container);
                Send(container, action, value);
                break;
        }
    }

    /// <param name="version">The image's tag, and after a dot the hash of the configuration.</param>
    private Container Create(string name, string version)
    {
        var isTested = name is "a" or "b";
        var labels = isTested ? _labels : $"com.docker.compose.project=shop com.docker.compose.service={name}";
        if (name == "next") labels += " com.docker.compose.depends_on=db:service_completed_successfully:false";
        if (isTested && _dependency is not null) labels += $" com.docker.compose.depends_on={_dependency}:false";
        if (name == "y") labels += " com.docker.compose.depends_on=x:service_healthy:false";
        var parts = $"{version}.".Split('.');
        labels += $" com.docker.compose.config-hash={parts[1]}";
        if (name == "hook") labels = $"{_labels} com.docker.compose.version=5.5.0";
        var container = new Container(
            $"id{_created++}", name, $"db:{parts[0]}", labels,
            isTested ? _policy : name == "web" ? "always" : "no", _now);
        _containers.Insert(0, container);
        Send(container, "create");
        return container;
    }

    private void Start(Container container)
    {
        container.Error = container.IsBroken ? "no such folder" : "";
        container.Code = container.IsBroken ? "127" : "0";
        container.IsStoppedByHand = false;
        if (container.IsBroken) return;
        container.State = "running";
        container.HasFailed = false;
        container.StartedAt = _now;
        Send(container, "start");
    }

    private void Terminate(Container container, string code)
    {
        Send(container, "kill", "15");
        Exit(container, code);
    }

    private void Exit(Container container, string code)
    {
        container.State = "exited";
        container.Code = code;
        container.HasFailed = code != "0";
        container.FinishedAt = _now;
        Send(container, "die", code);
    }

    private void Boot()
    {
        _now += TimeSpan.FromMinutes(4);
        _isHalting = false;
        foreach (var container in _containers.Where(known => known.State == "running")) Exit(container, "255");
        _events.Clear();
        foreach (var container in _containers.Where(known => known.State != "created"))
        {
            if (container.IsRestarted) Start(container);
        }

        Connect();
    }

    private void Wait(int seconds)
    {
        for (var waited = 0; waited < seconds;)
        {
            var step = waited < 100 ? 1 : Math.Min(waited / 10, seconds - waited);
            waited += step;
            _now += TimeSpan.FromSeconds(step);
            if (_lives?.FindNextLook() <= Now) Look(isFirst: false);
            HasAlerted |= _lives is not null && IsAlerting;
        }
    }

    private void Disconnect()
    {
        if (_lives is not null) Record.LeftAt = Now;
        _lives = null;
    }

    private void Connect()
    {
        if (!_isWeirOn) return;
        Record = EngineRecord.Parser.ParseFrom(Record.ToByteArray());
        _lives = new ContainerLives(Record);
        _classifier = new ExitClassifier();
        Look(isFirst: true);
        foreach (var message in _events) Receive(message);
    }

    private void Look(bool isFirst)
    {
        _lives!.BeginLook(Now);
        var look = new EngineLook(List(), Now)
        {
            IsFirst = isFirst, IsPodman = _labels.Contains("podId", StringComparison.Ordinal),
        };
        foreach (var id in _lives.ListUnclear(look)) look.Details[id] = Inspect(id)!;
        Requests += 1 + look.Details.Count;
        _lives.TakeLook(look);
    }

    private ContainerDetails? Inspect(string id) => _containers.Find(known => known.Id == id)?.Inspect();

    private void Send(Container container, string action, string? value = null)
    {
        _now += TimeSpan.FromMilliseconds(1);
        var attributes = ParseLabels($"{container.Labels} name={container.Name} exitCode={value} signal={value}");
        _events.Add(new Message
        {
            Type = "container", Action = action, TimeNano = UnixNanoseconds.Of(_now),
            Actor = new() { ID = container.Id, Attributes = attributes },
        });
        Receive(_events[^1]);
    }

    private void Receive(Message message)
    {
        if (_lives is null) return;
        var details = Inspect(message.GetContainerId());
        _classifier.Add(message, _classifier.NeedsSettings(message) ? details?.HostConfig : null);
        var classified = _classifier.TakeNext(isSilent: true)!;
        var sentAt = message.TimeNano!.Value;
        if (sentAt == Record.LastEventNs) _lives.NoteSameEngine();
        if (sentAt <= Record.LastEventNs) return;
        var at = sentAt / UnixNanoseconds.PerMillisecond;
        new ContainerHistory(Record).Take(classified, UnixNanoseconds.ToTime(sentAt));
        if (_lives.Take(classified, _lives.NeedsDetails(classified) ? details : null, at)) Record.LastEventNs = sentAt;
        if (!_isHalting) _lives.Stops.Confirm(_lives.Stops.ListUnconfirmed());
    }

    private static Dictionary<string, string> ParseLabels(string text) =>
        text.Split(' ').Select(label => label.Split('=')).ToDictionary(label => label[0], label => label[1]);

    private sealed record Container(
        string Id, string Name, string Image, string Labels, string Policy, DateTimeOffset CreatedAt)
    {
        public string State { get; set; } = "created";

        public string Code { get; set; } = "0";

        public string Error { get; set; } = "";

        public string? Health { get; set; }

        public long CheckIntervalNs { get; set; }

        public List<DateTimeOffset> CheckedAt { get; } = [];

        public bool HasFailed { get; set; }

        public bool IsBroken { get; set; }

        public bool IsStoppedByHand { get; set; }

        public bool IsRestarted => Policy == "always" || (Policy == "unless-stopped" && !IsStoppedByHand);

        public DateTimeOffset StartedAt { get; set; }

        public DateTimeOffset FinishedAt { get; set; }

        public ContainerListResponse List() => new()
        {
            ID = Id, Names = [$"/{Name}"], Image = Image, ImageID = Image, Labels = ParseLabels(Labels), State = State,
            Created = CreatedAt.UtcDateTime,
            Status = State switch
            {
                "exited" => $"Exited ({Code})",
                "restarting" => $"Restarting ({Code})",
                "running" when Health == "starting" => "Up (health: starting)",
                "running" when Health is not null => $"Up ({Health})",
                _ => "",
            },
        };

        public ContainerDetails Inspect() => new(
            CreatedAt.UtcDateTime, 0,
            new InspectedConfig(false, null, Image)
            {
                Healthcheck = JsonSerializer.SerializeToElement(new { Interval = CheckIntervalNs }),
            },
            new InspectedState(State, State == "running", 1, $"{StartedAt:O}", $"{FinishedAt:O}", Error)
            {
                Health = new InspectedHealth(
                    Health, JsonSerializer.SerializeToElement(CheckedAt.Select(at => new { Start = at }))),
            },
            new InspectedHostConfig(null, RestartPolicy: new InspectedRestartPolicy(Policy)), Name, Image);
    }
}
