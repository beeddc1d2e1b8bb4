using System.Text.Json;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.Alerting.State;
using Weir.Node.Watch.HostChecks.Workloads;
using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;
using Weir.Support;

namespace Weir.Node.Tests.Watch.HostChecks.Workloads;

/// <summary>The objects of a cluster, a watcher's rules, and an evaluator with a receiver, without I/O.</summary>
internal sealed class ClusterRig
{
    private readonly Dictionary<ObjectKey, JsonElement> _objects = [];
    private readonly AlertSettings _settings;
    private int _watchers;

    public ClusterRig(DateTimeOffset? start = null, string topics = "workloads", string block = "")
    {
        Time = new ManualTime(start);
        var options = ComponentText.Read<AlertingOptions>($$"""
            alerting {
              receiver {
                name           = "chat"
                type           = "ntfy"
                url            = "http://127.0.0.1:1/"
                group_interval = "1s"
              }
              {{block}}
            }
            """);
        _settings = new AlertSettings(options, name => name == NotifyOn.Variable ? topics : null, null);
        Alerts = new AlertState(new AlertSnapshot(), "w", Time);
        RestartEvaluator();
        ReplaceWatcher();
    }

    public ManualTime Time { get; }

    public long Now => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public ClusterTable Table { get; private set; } = null!;

    public ClusterReview Review { get; private set; } = null!;

    public AlertState Alerts { get; private set; }

    public Coverage Coverage { get; set; } = Coverage.All;

    /// <summary>The alerts that were news to the receiver.</summary>
    public List<AlertRecord> Sent { get; } = [];

    public WorkloadState this[string name] => Review.States.Single(state => state.Workload.Key.Name == name);

    /// <returns>Such as <c>WorkloadDown critical, resolved</c>.</returns>
    public string ListSent(string service) => string.Join(", ", Sent.Where(alert => alert.Labels["service"] == service)
        .Select(alert => alert switch
        {
            { IsRemoved: true } => "removed",
            { ResolvedAt: > 0 } => "resolved",
            _ => $"{alert.Name} {alert.Labels["severity"]}",
        }));

    public void Put(JsonElement json)
    {
        var key = ObjectKey.Read(json.ReadText("kind"), json);
        _objects[key] = json;
        Table.Put(key, json, Now);
    }

    public void Remove(ObjectKey key)
    {
        _objects.Remove(key);
        Table.Remove(key);
    }

    /// <summary>The new one has another node id, and knows only the current objects.</summary>
    public void ReplaceWatcher()
    {
        _watchers++;
        Table = new ClusterTable();
        Review = new ClusterReview(Table, Now / 1000 * 1000);
        foreach (var (key, json) in _objects) Table.Put(key, json, Now);
    }

    public void RestartEvaluator()
    {
        Alerts = new AlertState(AlertSnapshot.Parser.ParseFrom(Alerts.Serialize()), "w", Time);
        Alerts.Configure(_settings);
        Alerts.StartTerm();
    }

    /// <summary>Judges now, and again after that time.</summary>
    public void Run(int seconds = 2)
    {
        Judge();
        Time.Advance(TimeSpan.FromSeconds(seconds));
        Judge();
    }

    public void Judge()
    {
        Review.Update(new() { [""] = Coverage }, Now);
        Evaluate(new ClusterReport(Review.Report) { Id = "one" });
    }

    public void Evaluate(params ClusterReport[] reports)
    {
        var input = new RoundInput([], [], () => new(heard: [], inventory: null, now: default));
        Alerts.Evaluate(new LogDestinations(new Dictionary<string, string>()), input);
        var node = new CheckedNode($"{_watchers}", "events", false, new HostReport { Clusters = { reports } });
        Alerts.JudgeHosts(new() { [node.Id] = node }, _ => false);
        var receiver = _settings.Receivers[0];
        while (Alerts.FindDue(receiver) is { } message)
        {
            Sent.AddRange(message.Alerts.Where(alert => alert.ResolvedAt > 0 || alert.Notified.Count == 0));
            Alerts.NoteAnswer(receiver, message);
        }
    }
}
