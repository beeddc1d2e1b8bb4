using System.Text;
using System.Text.Json;
using Weir.Node.Application.Wiring;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Operate.Search;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Routing.Cluster;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster;

/// <summary>A node with its admin listener, alone or on a network of a test.</summary>
internal sealed class ClusterRig : IAsyncDisposable
{
    public const string Destination = "loki.write.default";

    private readonly CancellationTokenSource _stop = new();
    private readonly Task _run;
    private readonly OpenSearches _searches;
    private readonly LabelSets _labels = new();

    private ClusterRig(string id, ClusterLinks ties, TimeProvider time, ILineStore? store, bool searches)
    {
        var events = new NodeEvents(Log, Metrics);
        Delivery = new NodeDelivery(Spool, _labels, events, time, new Random(1));
        Graph = new Graph((_, _) => throw new NotSupportedException("no component is made"), _labels, events, time);
        _searches = new OpenSearches(new NodeSearch(Spool, Delivery, store, isCopy: false, time), Metrics, time);
        Part = new ClusterPart(
            new NodeIdentity(id, time.GetUtcNow()), ties, () => [.. Graph.Components, .. Part!.Shown, .. Beside],
            Delivery, Spool, events, time, () => new Uri("http://127.0.0.1:12345/"), () => Stopped.TrySetResult(),
            FeatureList.Create(new NodeTies()), searches ? _searches : null);
        _run = Part.Participation.RunAsync(_stop.Token);
    }

    public RecordingLog Log { get; } = new();

    public MetricRegistry Metrics { get; } = new();

    public MemorySpool Spool { get; } = new();

    public NodeDelivery Delivery { get; }

    public Graph Graph { get; }

    /// <summary>What the node shows beside its components.</summary>
    public List<ComponentState> Beside { get; } = [];

    public ClusterPart Part { get; }

    public AdminRig Admin { get; private set; } = null!;

    /// <summary>The node was asked to end.</summary>
    public TaskCompletionSource Stopped { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static async Task<ClusterRig> StartAsync(
        string id = "a", ClusterLinks? ties = null, TimeProvider? time = null, ILineStore? store = null,
        bool searches = true)
    {
        var rig = new ClusterRig(id, ties ?? new ClusterLinks(), time ?? TimeProvider.System, store, searches);
        rig.Admin = await AdminRig.StartAsync([.. rig.Part.Routes]);
        await rig.Delivery.StartAsync(default);
        await rig.UntilAsync("/api/v1/cluster", cluster => cluster.GetProperty("members").GetArrayLength() > 0);
        return rig;
    }

    /// <summary>A destination with endpoints that answer as told.</summary>
    public ValueTask ApplyAsync(params (string Endpoint, IPushClient Client)[] endpoints) => Delivery.ApplyAsync(
        Destination, new DestinationSettings
        {
            Endpoints = [.. endpoints.Select(one => new EndpointSettings
            {
                Name = one.Endpoint,
                Host = one.Endpoint,
                Client = one.Client,
                BatchWait = TimeSpan.FromMilliseconds(10),
            })],
        });

    public async Task SendAsync(string tenant, params string[] lines)
    {
        using var inlet = Delivery.ReceiverOf(Destination).Open();
        var batch = new LogBatch(256, 4);
        var labels = _labels.Of([new Label("job", "test"), new Label("__tenant_id__", tenant)]);
        var source = new SourceKey("loki.source.file.app", tenant);
        batch.Checkpoint = Delivery.Positions.Begin(new SourcePosition(source, lines.Length, ""));
        foreach (var line in lines) batch.Add(1_700_000_000_000_000_000L, labels, Encoding.UTF8.GetBytes(line), 0);
        await inlet.SendAsync(batch, default);
    }

    public async Task<JsonElement> GetAsync(string path)
    {
        var (status, text) = await Admin.GetAsync(path);
        Assert.True(status == System.Net.HttpStatusCode.OK, $"{path}: {status} {text}");
        return JsonDocument.Parse(text).RootElement;
    }

    /// <summary>Asks again until the answer is as it should be.</summary>
    public async Task<JsonElement> UntilAsync(string path, Func<JsonElement, bool> holds)
    {
        using var patience = new CancellationTokenSource(Signals.Patience);
        while (true)
        {
            var answer = await GetAsync(path);
            if (holds(answer)) return answer;
            Assert.False(patience.IsCancellationRequested, $"{path} still answers {answer}");
            await Task.Delay(TimeSpan.FromMilliseconds(50));
        }
    }

    public async Task<(System.Net.HttpStatusCode Status, string Text)> PostAsync(string path, string body = "")
    {
        using var content = new StringContent(body, Encoding.UTF8, "application/json");
        using var answer = await Admin.Client.PostAsync(path, content);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _run;
        await _searches.DisposeAsync();
        await Graph.DisposeAsync();
        await Delivery.DisposeAsync();
        await Admin.DisposeAsync();
        _stop.Dispose();
    }
}
