using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Events;
using Weir.Node.Collect.Sources;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>Events of a cluster as lines.</summary>
public sealed class EventSourceTests : IAsyncLifetime
{
    private const string All = "api/v1/events";

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-").FullName;
    private readonly CollectingReceiver _receiver = new();
    private readonly MemoryPositions _positions = new();
    private readonly RecordingHost _host = new("loki.source.kubernetes_events.t");
    private CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private FakeCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public async Task DisposeAsync()
    {
        await StopAsync();
        await _cluster.DisposeAsync();
        _stop.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task An_event_is_the_line_that_Alloy_makes_of_it()
    {
        _cluster.Put(All, """
            {
              "metadata": {"name": "e", "namespace": "shop"},
              "involvedObject": {
                "kind": "Pod", "namespace": "shop", "name": "web-1", "apiVersion": "v1", "resourceVersion": "7"
              },
              "reason": "BackOff", "message": "restarting \"web\"", "type": "Warning", "count": 3, "action": "Restart",
              "source": {"component": "kubelet", "host": "n1"},
              "reportingComponent": "kubelet", "reportingInstance": "n1", "lastTimestamp": "2026-01-02T03:04:05Z"
            }
            """);
        await StartAsync();
        await _receiver.LinesAsync(1);

        var entry = Assert.Single(_receiver.Entries);
        Assert.Equal("name=web-1 kind=Pod action=Restart objectAPIversion=v1 objectRV=7 eventRV=11 "
            + "reportinginstance=n1 reportingcontroller=kubelet sourcecomponent=kubelet sourcehost=n1 reason=BackOff "
            + "type=Warning count=3 msg=\"restarting \\\"web\\\"\" ", entry.Line);
        Assert.Equal("{instance=\"loki.source.kubernetes_events.t\", job=\"loki.source.kubernetes_events\", "
            + "namespace=\"shop\"}", entry.Stream);
        Assert.Equal(new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero).ToUnixTimeSeconds() * 1_000_000_000,
            entry.Timestamp);
    }

    [Fact]
    public async Task It_can_be_JSON_with_the_same_fields()
    {
        _cluster.Put(All, Event("a", "it <b>", """ "count": 2, "reason": "R", """));
        await StartAsync(options => options with { Format = EventFormat.Json, JobName = "events" });

        Assert.Equal(
            ["""{"count":2,"eventRV":"11","kind":"Node","msg":"it <b>","name":"a","reason":"R"}"""],
            await _receiver.LinesAsync(1));
        Assert.Equal("""{instance="loki.source.kubernetes_events.t", job="events"}""", _receiver.Entries[0].Stream);
    }

    [Fact]
    public async Task Each_change_comes_once_over_broken_connections_and_restarts()
    {
        foreach (var name in new[] { "c", "b", "a" }) _cluster.Put(All, Event(name, "1"));
        await StartAsync();
        await _receiver.LinesAsync(3);
        _cluster.Put(All, Event("b", "2"));
        await _receiver.LinesAsync(4);
        _cluster.Break();
        _cluster.Put(All, Event("d", "3"));
        await _receiver.LinesAsync(5);
        await StopAsync();
        _cluster.Put(All, Event("d", "4"));
        _cluster.Delete(All, Event("a", "1"));
        await StartAsync();
        await _receiver.LinesAsync(6);
        await StopAsync();
        _cluster.Put(All, Event("e", "5"));
        _cluster.ForgetHistory();
        await StartAsync();
        await _receiver.LinesAsync(7);

        Assert.Equal(["c1", "b1", "a1", "b2", "d3", "d4", "e5"], _receiver.Lines.Select(Short));
    }

    [Fact]
    public async Task Only_the_events_of_the_given_namespaces_are_asked_for()
    {
        _cluster.Put("api/v1/namespaces/shop/events", Event("a", "1"));
        _cluster.Put("api/v1/namespaces/ops/events", Event("b", "1"));
        _cluster.Put(All, Event("c", "1"));
        await StartAsync(options => options with { Namespaces = ["shop", "ops"] });

        Assert.Equal(["a1", "b1"], (await _receiver.LinesAsync(2)).Select(Short).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task What_an_Alloy_before_has_read_is_left_out()
    {
        Directory.CreateDirectory(Path.Combine(_folder, _host.Id));
        await File.WriteAllTextAsync(Path.Combine(_folder, _host.Id, "positions.yml"),
            "positions:\n  ? path: cursor-events\n    labels: \"\"\n  : \"1767323045000000\"\n");
        _cluster.Put(All, Event("a", "1", """ "lastTimestamp": "2026-01-02T03:04:05Z", """));
        _cluster.Put(All, Event("b", "2", """ "eventTime": "2026-01-02T03:04:05.000001Z", """));
        await StartAsync(alloy: new AlloyStorage(_folder));

        Assert.Equal(["b2"], (await _receiver.LinesAsync(1)).Select(Short));
    }

    [Fact]
    public async Task Only_the_first_list_without_a_position_is_in_doubt()
    {
        var doubts = new DoubtRecorder();
        _cluster.Put(All, Event("a", "1"));
        await StartAsync(options => options with { ForwardTo = [doubts, _receiver] });
        await _receiver.LinesAsync(1);
        _cluster.Put(All, Event("b", "2"));
        await _receiver.LinesAsync(2);
        await StopAsync();
        _cluster.Put(All, Event("c", "3"));
        _cluster.ForgetHistory();
        await StartAsync(options => options with { ForwardTo = [doubts, _receiver] });
        await _receiver.LinesAsync(3);

        Assert.Equal([true, false, false], doubts.Seen);
    }

    [Fact]
    public async Task A_cluster_that_refuses_is_named_and_asked_again()
    {
        _cluster.Refusal = "events is forbidden";
        await StartAsync();
        Assert.Contains(_cluster.Refusal, (await _host.ReportedAsync("kubernetes.forbidden"))["error"]);

        _cluster.Refusal = "";
        _cluster.Put(All, Event("a", "1"));
        await _receiver.LinesAsync(1);

        await _host.ReportedAsync(HealthState.Healthy, "watching events");
    }

    private static string Event(string name, string message, string more = "") => $$"""
        {
          "metadata": {"name": "{{name}}", "creationTimestamp": "2026-01-02T03:04:05Z"}, {{more}}
          "involvedObject": {"kind": "Node", "name": "{{name}}"}, "message": "{{message}}"
        }
        """;

    /// <summary>Name and message.</summary>
    private static string Short(string line) => line.Split('=', ' ')[1] + line.Split('"')[1];

    private async Task StartAsync(
        Func<EventSourceOptions, EventSourceOptions>? change = null, AlloyStorage? alloy = null)
    {
        var source = new EventSource(_host, _positions, client => new KubernetesApi(
            KubernetesServer.Of(client, _ => null), TimeProvider.System), () => null)
        {
            Alloy = () => alloy ?? AlloyStorage.None,
        };
        var options = new EventSourceOptions { ForwardTo = [_receiver], Client = _cluster.Client };
        await source.ApplyAsync((object)(change?.Invoke(options) ?? options), default);
        _stop = new CancellationTokenSource();
        _running = source.RunAsync(_stop.Token);
    }

    private async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private sealed class DoubtRecorder : ILogsReceiver, ILogsInlet
    {
        public List<bool> Seen { get; } = [];

        public bool HoldsLines => false;

        public ILogsInlet Open() => this;

        public ValueTask SendAsync(LogBatch batch, CancellationToken cancel)
        {
            Seen.Add(batch.Checkpoint!.IsInDoubt);
            batch.Dispose();
            return default;
        }

        public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => default;

        public void Dispose()
        {
            // Nothing is held.
        }
    }
}
