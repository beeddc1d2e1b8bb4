using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Ottl;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>
/// <c>otelcol.connector.host_info</c> reports which hosts send traces, as the metric <c>traces_host_info</c>.
/// </summary>
[Component("otelcol.connector.host_info", Exports = typeof(TelemetryExports))]
public sealed record HostInfoOptions
{
    /// <summary>Resource attributes that identify a host. The first one present is used.</summary>
    [Argument("host_identifiers")]
    public IReadOnlyList<string> Identifiers { get; init; } = ["host.id"];

    /// <summary>Time between two reports.</summary>
    [Argument("metrics_flush_interval")]
    [Wait]
    [Range(Min = "1ms")]
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Receivers of the metric.</summary>
    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    /// <summary>Has no effect.</summary>
    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }
}

/// <summary>Component <c>otelcol.connector.host_info</c>.</summary>
/// <remarks>The exported receiver stays the same object across reloads.</remarks>
public sealed class HostInfoComponent(IComponentHost host)
    : Component<HostInfoOptions>(host), ITelemetryReceiver, ILossCounter
{
    /// <summary>The maximum number of hosts in one report. Further hosts are ignored until the next interval.</summary>
    private const int HostsMax = 100_000;

    private readonly Lock _gate = new();
    private readonly Signal _seen = new();
    private readonly HashSet<string> _hosts = new(StringComparer.Ordinal);
    private volatile HostInfoOptions _options = new();

    string ILossCounter.Source => Id;

    public IInlet<TelemetryBatch> Open() => new Inlet(this);

    /// <summary>Sends a report after each interval in which traces have arrived.</summary>
    public override async Task RunAsync(CancellationToken cancel)
    {
        using var next = new TelemetryFanOut(() => _options.Output);
        while (true)
        {
            await _seen.WaitAsync(cancel);
            await Task.Delay(_options.Interval, Time, cancel);
            await next.SendAsync(Report(), cancel);
        }
    }

    void ILossCounter.GiveUp(int lines) => Events.Ledger.Missed(Id, "given up", lines);

    protected override ValueTask ApplyAsync(HostInfoOptions options, CancellationToken cancel)
    {
        _options = options;
        Host.Export(new TelemetryExports { Input = this });
        return ValueTask.CompletedTask;
    }

    private TelemetryBatch Report()
    {
        string[] hosts;
        lock (_gate)
        {
            hosts = [.. _hosts];
            _hosts.Clear();
        }

        var request = new OtlpMessage();
        var metric = request.Add(1).Add(2).Add(2);
        metric.SetText(1, "traces_host_info");
        var gauge = metric.Add(5);
        var now = (ulong)UnixNanoseconds.Of(Time.GetUtcNow());
        foreach (var name in hosts)
        {
            var point = gauge.Add(1);
            point.SetFixed64(3, now);
            point.SetFixed64(6, 1);
            new OtlpAttributes(point, 7).Set("grafana.host.id", name);
        }

        return new TelemetryBatch(OtlpSignal.Metrics, request) { Losses = this };
    }

    private void See(OtlpMessage traces)
    {
        foreach (var resource in traces.Messages(1))
        {
            if (resource.Message(1) is not { } owner) continue;
            var attributes = new OtlpAttributes(owner, 1);
            var name = _options.Identifiers.Select(attributes.Get).FirstOrDefault(value => value is not null);
            if (name is null) continue;
            lock (_gate)
                if (_hosts.Count < HostsMax) _hosts.Add(OttlText.Of(name));
            _seen.Set();
        }
    }

    private sealed class Inlet(HostInfoComponent owner) : ITelemetryInlet
    {
        public ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            if (batch.Signal == OtlpSignal.Traces) owner.See(batch.Open());
            batch.Dispose();
            return ValueTask.CompletedTask;
        }

        public void Dispose()
        {
            // The inlet has nothing to release.
        }
    }
}
