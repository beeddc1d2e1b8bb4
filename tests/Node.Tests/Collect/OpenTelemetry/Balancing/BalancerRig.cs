using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.OpenTelemetry.Balancing;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Collect.OpenTelemetry.Balancing;

/// <summary><c>otelcol.exporter.loadbalancing</c> on a spool in memory, with backends that have no sockets.</summary>
internal sealed class BalancerRig : IAsyncDisposable, ILossCounter
{
    private const string Quick =
        "protocol { otlp { client { }; retry { initial_interval = '5ms'; max_interval = '20ms' } } }";

    private readonly ConcurrentDictionary<(string Backend, OtlpSignal Signal), OtlpEndpoint> _backends = new();
    private CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private NodeDelivery? _delivery;
    private LoadBalancer? _balancer;

    public BalancerRig() => Spool.Committed = () =>
    {
        Changed.Raise();
        return ValueTask.CompletedTask;
    };

    public Signals Changed { get; } = new();

    public MemorySpool Spool { get; } = new();

    public RecordingHost Host { get; private set; } = null!;

    /// <summary>The status that a backend answers instead of taking a request.</summary>
    public ConcurrentDictionary<string, int> Answers { get; } = new();

    /// <summary>Requests that each backend has not taken.</summary>
    public ConcurrentDictionary<string, int> Refused { get; } = new();

    public Func<string, Task<IPAddress[]>> LookUp { get; set; } = _ => throw new NotSupportedException();

    public Func<KubernetesApi> OpenCluster { get; set; } = () => throw new NotSupportedException();

    /// <summary>Makes clients in place of those without sockets.</summary>
    public Func<OtlpEndpointOptions, IPushClient>? Open { get; set; }

    public IReadOnlyList<LaneStatus> Lanes => (List<LaneStatus>)_balancer!.Status!;

    /// <summary>Each span that a backend has taken, by its name.</summary>
    public List<(string Backend, string Name)> Spans =>
    [
        .. from one in _backends
           where one.Key.Signal == OtlpSignal.Traces
           from name in one.Value.Spans
           select (one.Key.Backend, name),
    ];

    string ILossCounter.Source => "source";

    public static string Static(params string[] hosts) =>
        $"resolver {{ static {{ hostnames = ['{string.Join("', '", hosts)}'] }} }}";

    /// <summary>Spans of the traces 1 to <paramref name="traces"/>, named <c>TRACE ROUND</c>.</summary>
    public static string SpansOf(int traces, int round) => string.Join(',', Enumerable.Range(1, traces)
        .Select(trace => $"{{'name':'{trace} {round}','traceId':'{IdOf(trace)}'}}"));

    public static string IdOf(int trace) => trace.ToString("x32", CultureInfo.InvariantCulture);

    /// <summary>Starts on what the spool has; what ran before is stopped.</summary>
    public async Task StartAsync(string body, string protocol = Quick, string handler = "")
    {
        await DisposeAsync();
        Host = new RecordingHost("otelcol.exporter.loadbalancing.t");
        _delivery = new NodeDelivery(Spool, Host.Labels, Host.Events, Host.Time, new Random(1));
        await _delivery.StartAsync(default);
        _balancer = new LoadBalancer(
            Host, _delivery, Open ?? Find, new BackendResolver(name => LookUp(name), OpenCluster, Host.Time));
        await ReloadAsync(body, protocol, handler);
        _stop = new CancellationTokenSource();
        _running = _balancer.RunAsync(_stop.Token);
    }

    public async Task ReloadAsync(string body, string protocol = Quick, string handler = "") => await _balancer!
        .ApplyAsync((object)TelemetryText.Load<LoadBalancingOptions>($"{body};{protocol}", handler), default);

    /// <inheritdoc cref="TelemetryText.Request"/>
    public async Task SendAsync(OtlpSignal signal, string items, string resource = "")
    {
        using var inlet = _balancer!.Open();
        var batch = TelemetryText.Batch(signal, items, resource);
        batch.Losses = this;
        await inlet.SendAsync(batch, default);
    }

    public Task RefusedAsync(string backend) =>
        Changed.UntilAsync($"a request to {backend}", () => Refused.ContainsKey(backend));

    /// <summary>Waits until the ledger has this many records as read, and the given outcome for them.</summary>
    public Task LedgerAsync(int read, int delivered, int waiting = 0, int letters = 0)
    {
        return Changed.UntilAsync(
            "the ledger", () => Describe() == $"{read} {delivered} {waiting} {letters}", Describe);

        string Describe()
        {
            var rows = Spool.ReadLedgerAsync(DateTimeOffset.UnixEpoch, default).AsTask().Result.Rows;
            string[] outcomes =
                [LedgerOutcome.Read, LedgerOutcome.Delivered, LedgerOutcome.Waiting, LedgerOutcome.DeadLetter];
            return string.Join(' ', outcomes.Select(outcome =>
                rows.Where(row => row.Note.Outcome == outcome).Sum(row => row.Note.Lines)));
        }
    }

    /// <summary>The backend of each request that was taken, with the request.</summary>
    public IEnumerable<(string Backend, T Request)> Taken<T>() =>
        from one in _backends from request in one.Value.Stored.OfType<T>() select (one.Key.Backend, request);

    public async ValueTask DisposeAsync()
    {
        if (_balancer is null) return;
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _balancer.DisposeAsync();
        await _delivery!.DisposeAsync();
        _stop.Dispose();
        _balancer = null;
    }

    void ILossCounter.GiveUp(int lines) => Assert.Fail($"{lines} records were given up");

    private OtlpEndpoint Find(OtlpEndpointOptions options)
    {
        var backend = new Uri(options.Url).Authority;
        return _backends.GetOrAdd((backend, options.Signal), key => new OtlpEndpoint(key.Signal)
        {
            Gateway = (bytes, take) =>
            {
                var isTaken = !Answers.TryGetValue(backend, out var status) || (status == 400 && bytes == 0);
                var answer = isTaken ? take() : new PushAnswer(PushOutcome.Answered, status, default, "not now");
                if (!isTaken) Refused.AddOrUpdate(backend, 1, (_, count) => count + 1);
                Changed.Raise();
                return answer;
            },
        });
    }
}
