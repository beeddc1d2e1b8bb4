using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Weir.Node.Deliver.Spool;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Spool;

/// <summary>A delivery path over a real spool, with endpoints in memory that a test can take down.</summary>
public abstract class BacklogRig : IAsyncLifetime
{
    protected const string Id = "loki.write.x";

    private readonly ConcurrentDictionary<string, EndpointSettings> _endpoints = new();
    private readonly ConcurrentQueue<(string Endpoint, string Tenant, string Line)> _received = new();
    private readonly LabelSets _labels = new();
    private long _sent;

    private protected SpoolRig Rig { get; } = new();

    protected NodeEvents Events { get; private set; } = null!;

    protected NodeDelivery Delivery { get; private set; } = null!;

    /// <summary>Endpoints, or <c>endpoint/tenant</c>, that refuse connections.</summary>
    protected string[] Down { get; set; } = [];

    public Task InitializeAsync()
    {
        Rig.Options = Rig.Options with { BytesMax = SpoolOptions.BytesMin };
        Events = new NodeEvents(Rig.Log, new MetricRegistry());
        Delivery = new NodeDelivery(Rig.Open(), _labels, Events, TimeProvider.System, new Random(1));
        return Delivery.StartAsync(default);
    }

    public async Task DisposeAsync()
    {
        await Delivery.DisposeAsync();
        await Rig.DisposeAsync();
    }

    protected static async Task UntilAsync(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string text = "")
    {
        using var late = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        for (; !holds(); await Task.Delay(5)) Assert.False(late.IsCancellationRequested, $"never true: {text}");
    }

    protected async Task RestartAsync()
    {
        await Delivery.DisposeAsync();
        await Rig.Spool.DisposeAsync();
        await InitializeAsync();
    }

    protected DestinationSettings Settings(params string[] names) => new() { Endpoints = [.. names.Select(Endpoint)] };

    protected EndpointSettings Endpoint(string name) => _endpoints.GetOrAdd(name, _ => new EndpointSettings
    {
        Name = name, Host = name, BatchWait = TimeSpan.FromMilliseconds(1),
        BackoffMin = TimeSpan.FromMilliseconds(20), BackoffMax = TimeSpan.FromMilliseconds(50),
        Client = new ScriptedPushClient((push, _) =>
        {
            if (Down.Contains(name) || Down.Contains($"{name}/{push.Tenant}"))
                return new(new PushAnswer(PushOutcome.NotSent, 0, default, "Connection refused"));
            foreach (var entry in push.Entries) _received.Enqueue((name, push.Tenant, entry.Line.Split(' ')[0]));
            return new(ScriptedPushClient.Accepted);
        }),
    });

    protected string[] Received(string endpoint, string? tenant = null) =>
    [
        .. _received.Where(one => one.Endpoint == endpoint && one.Tenant == (tenant ?? one.Tenant))
            .Select(one => one.Line),
    ];

    protected LaneStatus? Lane(string endpoint, string tenant = "t") =>
        Delivery.Lanes.FirstOrDefault(lane => lane.Lane.Endpoint == endpoint && lane.Lane.Tenant == tenant);

    protected long Backlog(string endpoint) => Lane(endpoint)?.BacklogFragments ?? 0;

    /// <summary>Returns when the line is stored, in a fragment of its own. Each tenant has its own source.</summary>
    /// <param name="noise">Incompressible bytes after the line's first word.</param>
    /// <param name="readUrgency">If given, the line comes from a second file of the source.</param>
    private protected async Task SendAsync(
        string word, string tenant = "t", int noise = 0, Func<Urgency>? readUrgency = null)
    {
        var source = new SourceKey($"loki.source.file.{tenant}", readUrgency is null ? "log" : "other log");
        var number = Interlocked.Increment(ref _sent);
        var bytes = new byte[noise * 3 / 4];
        new Random((int)number).NextBytes(bytes);
        var batch = new LogBatch(noise + 256, 1) { Checkpoint = Delivery.Positions.Begin(new(source, number, "")) };
        batch.Checkpoint.IsAwaited = true;
        batch.Checkpoint.ReadUrgency = readUrgency;
        batch.Add(
            1_700_000_000_000_000_000L + number, _labels.Of([new Label("__tenant_id__", tenant), new("job", "j")]),
            Encoding.UTF8.GetBytes($"{word} {Convert.ToBase64String(bytes)}"), 0);
        using var inlet = Delivery.ReceiverOf(Id).Open();
        await inlet.SendAsync(batch, default);
        await UntilAsync(() => Delivery.Positions.Find(source)?.Offset == number);
    }

    /// <summary>Returns when the lines are stored, from one batch. A line without its digits is its label
    /// <c>job</c>.</summary>
    protected async Task SendStreamsAsync(params string[] lines)
    {
        var source = new SourceKey("loki.source.file.t", "log");
        var last = Interlocked.Add(ref _sent, lines.Length);
        var batch = new LogBatch(256, lines.Length) { Checkpoint = Delivery.Positions.Begin(new(source, last, "")) };
        batch.Checkpoint.IsAwaited = true;
        foreach (var (index, line) in lines.Index())
        {
            var labels = _labels.Of([new Label("__tenant_id__", "t"), new("job", line.TrimEnd([.. "0123456789"]))]);
            var timestamp = 1_700_000_000_000_000_000L + last - lines.Length + index;
            batch.Add(timestamp, labels, Encoding.UTF8.GetBytes(line), 0);
        }

        using var inlet = Delivery.ReceiverOf(Id).Open();
        await inlet.SendAsync(batch, default);
        await UntilAsync(() => Delivery.Positions.Find(source)?.Offset == last);
    }

    /// <summary>Waits until the spool is empty, and checks that the ledger balances.</summary>
    protected async Task<LedgerBalance> SettleAsync()
    {
        await UntilAsync(() => Rig.Spool.Usage.Fragments == 0 && Delivery.Lanes.All(lane => lane.BacklogBytes == 0));
        var rows = (await Rig.Spool.ReadLedgerAsync(DateTimeOffset.UnixEpoch, default)).Rows;
        var total = LedgerView.Sum(LedgerView.Of(rows, LedgerGrouping.Source, "node"));
        Assert.Equal((_sent, 0, 0), (total.Read.Lines, total.Difference, Rig.Count("copies") + Rig.Count("slices")));
        Assert.Equal(_received.Count, total.Delivered.Lines);
        return total;
    }
}
