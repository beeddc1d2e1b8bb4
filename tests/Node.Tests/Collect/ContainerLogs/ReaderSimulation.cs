using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Docker;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Logs;
using Weir.Node.Tests.Collect.Docker;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.ContainerLogs;

/// <summary>Discovery and the tails on a <see cref="SimulatedServer"/>, on one thread and in virtual time.</summary>
internal sealed class ReaderSimulation : ILogsReceiver, ILogsInlet
{
    private readonly MemoryPositions _positions = new();
    private readonly List<int> _delivered = [];
    private readonly RecordingHost _host;
    private readonly DockerEngine _engine;
    private readonly KubernetesApi? _api;
    private readonly PodTarget _pod;
    private PodTail? _podTail;
    private CancellationTokenSource _stop = new();
    private Task _reading = Task.CompletedTask;
    private Task _blocked = Task.CompletedTask;
    private SourcePosition? _lastNote;
    private int _written;
    private int _settled;

    private ReaderSimulation(int seed, ServerKind kind, int filesMax)
    {
        Random = new Random(seed);
        Server = new SimulatedServer(kind, filesMax, Time, Random);
        _host = new RecordingHost("loki.source.t", Time);
        _pod = new PodTarget("uid/web", "shop", "web", "uid", "web", _host.Labels.Of([new Label("job", "j")]), 0);
        var http = new HttpClient(Server) { BaseAddress = new Uri("http://server/") };
        _engine = new DockerEngine(http, Time);
        if (kind != ServerKind.Kubelet) return;
        _api = new KubernetesApi(new KubernetesServer(http.BaseAddress, new(), "shop"), Time, http: http);
        // The first request for a log asks for the version on another thread, which a schedule does not allow.
        Task.Run(() => _api.OpenLogAsync("", "", 0, null, false, default)).GetAwaiter().GetResult();
    }

    public ManualTime Time { get; } = new();

    public Random Random { get; }

    public SimulatedServer Server { get; }

    public SimulatedLog Log => Server.Log;

    public List<LogRequest> Requests => Server.Requests;

    public int Undelivered => _written - _settled - _delivered.Count;

    bool IInlet<LogBatch>.HoldsLines => false;

    public static void Run(
        int seed, int filesMax, Func<ReaderSimulation, Task> playAsync, ServerKind kind = ServerKind.Docker26)
    {
        using var simulation = new ReaderSimulation(seed, kind, filesMax);
        Assert.True(new Schedule(seed).Run(simulation.Time, TimeSpan.FromDays(1), async () =>
        {
            simulation.StartReader();
            await simulation.TrickleAsync(1);
            await playAsync(simulation);
        }), $"seed {seed} does not end");
    }

    public Task WaitAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Time);

    public void BlockPipeline(double seconds) => _blocked = WaitAsync(seconds);

    public Task TrickleAsync(int lines) => WriteAsync(lines, linesEach: 1, pause: 1);

    public async Task WriteAsync(int writes, int linesEach, double pause)
    {
        for (var i = 0; i < writes; i++)
        {
            await WaitAsync(pause);
            var now = UnixNanoseconds.Of(Time.GetUtcNow());
            for (var left = linesEach; left > 0; left--)
                Log.Write(new LogMessage(Random.Next(5) == 0, now - left * 1000, $"{++_written}\n"));
        }
    }

    public void StartContainer()
    {
        Server.Start();
        _podTail?.Update(GetPod());
    }

    /// <summary>A run that is over before any request can see it.</summary>
    public void RunBriefly(bool isRemoved)
    {
        StartContainer();
        Log.Write(new LogMessage(false, UnixNanoseconds.Of(Time.GetUtcNow()), $"{++_written}\n"));
        Server.Stop(isRemoved);
    }

    public void StartReader()
    {
        _stop = new CancellationTokenSource();
        _reading = _api is null ? ReadEngineAsync(_stop.Token) : ReadPodAsync(_api, _stop.Token);
    }

    public Task StopReaderAsync()
    {
        Server.BreakEvents();
        _stop.Cancel();
        return Task.WhenAny(_reading);
    }

    /// <summary>Waits for longer than any check takes, and tells what has happened since the last call.</summary>
    public async Task<Outcome> SettleAsync()
    {
        await WaitAsync(600);
        if (_reading.IsCompleted) await _reading;
        List<LedgerNote> ledger = [];
        _host.Events.Ledger.TakeTo(ledger);
        var note = _positions.List("source gaps").SingleOrDefault();
        var outcome = new Outcome(
            Undelivered, _delivered.Zip(_delivered.Prepend(_settled)).Count(pair => pair.First <= pair.Second),
            string.Concat(ledger.Select(one => Losses.FindReason("", one.Outcome))), note != _lastNote);
        _lastNote = note;
        _settled = _written;
        _delivered.Clear();
        return outcome;
    }

    public void Dispose()
    {
        // As an inlet, it serves every run of the reader.
    }

    ILogsInlet ILogsReceiver.Open() => this;

    ValueTask IInlet<LogBatch>.ReleaseAsync(bool ending, CancellationToken cancel) => default;

    async ValueTask IInlet<LogBatch>.SendAsync(LogBatch batch, CancellationToken cancel)
    {
        await _blocked;
        for (var i = 0; i < batch.Count; i++) _delivered.Add(int.Parse(batch.Line(batch[i]), null));
        batch.Dispose();
    }

    private PodTarget GetPod() => _pod with { ContainerId = $"{Server.Restarts}" };

    private Task ReadPodAsync(KubernetesApi api, CancellationToken cancel)
    {
        var context = new PodContext(_host, _positions, api, new(_host.Events, _host.Id), () => [this], FromEnd: false)
        {
            Find = _ => _pod,
            Random = Random,
        };
        _podTail = new PodTail(context, GetPod(), () => { });
        return _podTail.RunAsync(cancel);
    }

    private Task ReadEngineAsync(CancellationToken cancel)
    {
        var context = new TailContext(
            _host, _engine, _positions, new(_host.Events, _host.Id), () => [this], WatchedSince: default, OwnId: "")
        {
            Random = Random,
        };
        var discovered = new RecordingHost("discovery.docker.t", Time);
        var discovery = new DiscoveryRun(discovered, new DockerDiscoveryOptions(), _engine, before: null);
        Dictionary<string, TailTarget> targets = [];
        var source = new SourceRun(context, () => new DockerSourceOptions(), () => targets);
        discovered.Exported = () =>
        {
            targets.Clear();
            if (discovery.Status.Containers > 0) targets["web"] = new("web", "web", new(_pod.Labels, _pod.Labels));
            source.Look();
        };
        return Task.WhenAll(discovery.RunAsync(cancel), source.RunAsync(cancel));
    }

    /// <param name="Disordered">Lines that came twice or too late.</param>
    /// <param name="Loss">The reason in the ledger; "" for none.</param>
    internal sealed record Outcome(int Missing = 0, int Disordered = 0, string Loss = "", bool HasNote = false);
}
