using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Hosts;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Tests.Cluster.Offers;

namespace Weir.Routing.Tests.Delivery.Storms;

/// <summary>A host that reads several files, over all its lives. It is standalone if the fleet has no writers. Sizes
/// are a sixty-fourth of the real ones.</summary>
internal sealed class StormHost(string id, OfferFleet fleet)
{
    public const int LineBytes = 512;

    private const string Component = "loki.source.file.all";
    private const int BatchLines = 8;

    private readonly LabelSets _labels = new();
    private readonly Dictionary<string, List<(LabelSet Stream, long Timestamp, byte[] Text)>> _files = [];
    private readonly ChangeSignal _written = new();
    private SimulatedProcess _process = new(fleet.Schedule);
    private WritersRoute? _route;
    private bool _isReading;

    public string Id => id;

    public MemorySpool Spool { get; } = new() { Time = fleet.Time };

    public RecordingLog Log { get; } = new();

    public NodeDelivery Delivery { get; private set; } = null!;

    public long Threshold { get; set; } = 64 * 1024;

    public int Shards { get; set; } = 1;

    public BacklogLimit Limit { get; set; }

    /// <summary>The host still knows each endpoint by its former name. Clearing this moves the backlog.</summary>
    public bool UsesFormerNames { get; set; }

    public int Lines { get; private set; }

    public bool IsRead =>
        Spool.PositionsAtOpen.Where(one => one.Source.Component == Component).Sum(one => one.Offset) == Lines;

    public bool IsDone => Spool.Fragments.Count == 0 && IsRead;

    public LedgerBalance Ledger => LedgerView.Sum(
        LedgerView.Of(Spool.ReadLedgerAsync(default, default).AsTask().Result.Rows, LedgerGrouping.Source, id));

    /// <param name="labels">Such as <c>job=varlogs filename=a</c>.</param>
    /// <param name="file">Null: the stream has a file of its own.</param>
    public void Write(int lines, string labels, string? file = null)
    {
        file ??= labels;
        if (_files.TryAdd(file, []) && _isReading) fleet.Run(_process, () => ReadAsync(file));
        Label[] pairs = [.. labels.Split(' ').Select(pair => new Label(pair.Split('=')[0], pair.Split('=')[1]))];
        var stream = _labels.Of([new Label("host", id), .. pairs]);
        for (var i = 0; i < lines; i++)
        {
            var text = fleet.Random.GetItems("abcdefghijklmnopqrstuvwxyzABCDEF"u8, LineBytes);
            Encoding.UTF8.GetBytes($"{id}:{Lines} ", text);
            _files[file].Add((stream, fleet.Time.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000 + Lines++, text));
        }

        _written.Set();
    }

    /// <summary>Writes a line of the stream <c>{app="…"}</c>, which all hosts share.</summary>
    public void Write(string app, long timestamp, string text)
    {
        const string File = "apps";
        if (_files.TryAdd(File, []) && _isReading) fleet.Run(_process, () => ReadAsync(File));
        _files[File].Add((_labels.Of([new Label("app", app)]), timestamp, Encoding.UTF8.GetBytes(text)));
        Lines++;
        _written.Set();
    }

    /// <summary>Starts it; as after <c>kill -9</c> if it was running.</summary>
    public void Start()
    {
        _process.Kill();
        fleet.Network.Reset(id);
        _process = new SimulatedProcess(fleet.Schedule);
        _isReading = false;
        var events = new NodeEvents(Log, new MetricRegistry());
        if (fleet.Writers.Count > 0)
        {
            var addresses = new WriterAddresses(fleet.Time, new Random(fleet.Random.Next()));
            addresses.Replace(fleet.Addresses);
            var calls = fleet.Network.CallsOf(new Caller { Id = id, Name = id });
            _route = new WritersRoute(calls, addresses, new RefusalEvents(events, fleet.Time));
        }

        Delivery = new NodeDelivery(Spool, _labels, events, fleet.Time, new Random(fleet.Random.Next()), _route);
        Delivery.SideLanes.ThresholdMax = Threshold;
        fleet.Run(_process, async () =>
        {
            await Delivery.StartAsync(default);
            await ApplyAsync();
            _isReading = true;
            foreach (var file in _files.Keys) fleet.Run(_process, () => ReadAsync(file));
        });
    }

    public void Reload()
    {
        if (_isReading) fleet.Run(_process, ApplyAsync);
    }

    public Task<T> RunAsync<T>(Func<Task<T>> command) => _process.Run(command);

    private async Task ApplyAsync()
    {
        var endpoints = Array.ConvertAll(fleet.Connect(id), one =>
            UsesFormerNames ? one with { Name = one.FormerNames[0], FormerNames = [] } : one);
        var settings = new DestinationSettings
        {
            Partitions = Shards, CapacityBytes = Threshold,
            Endpoints = [.. endpoints.Select(one => one with { Backlog = Limit, FormerNames = [] })],
            Successors = endpoints.Where(one => one.FormerNames.Count > 0)
                .ToDictionary(one => one.FormerNames[0], one => one.Name),
        };
        if (_route is not null) await Delivery.RerouteAsync(() => _route.Adopt([.. endpoints.Select(Hide)]), default);
        await Delivery.ApplyAsync(fleet.Destination, settings);
    }

    private DirectoryEntry Hide(EndpointSettings endpoint) => new()
    {
        Destination = fleet.Destination, Name = OfferFleet.Hide(fleet.Destination, endpoint.Name),
        FormerNames = { endpoint.FormerNames.Select(name => OfferFleet.Hide(fleet.Destination, name)) },
        Policy = EndpointPolicies.Create("", TenantRouting.SendAll, Limit),
    };

    private async Task ReadAsync(string file)
    {
        var source = new SourceKey(Component, file);
        var lines = _files[file];
        using var inlet = Delivery.ReceiverOf(fleet.Destination).Open();
        for (var next = (int)((await Delivery.Positions.ResumeAsync(source, default))?.Offset ?? 0); ;)
        {
            while (next == lines.Count) await _written.WaitAsync(_written.Version, default);
            var end = Math.Min(next + BatchLines, lines.Count);
            var batch = new LogBatch(64, 4) { Checkpoint = Delivery.Positions.Begin(new(source, end, "")) };
            for (; next < end; next++) batch.Add(lines[next].Timestamp, lines[next].Stream, lines[next].Text, next);
            await inlet.SendAsync(batch, default);
            await Task.Delay(TimeSpan.FromMilliseconds(5), fleet.Time);
        }
    }
}
