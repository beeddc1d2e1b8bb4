using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>How <c>prometheus.echo</c> writes times: <c>text</c> has milliseconds,
/// <c>openmetrics</c> seconds.</summary>
public enum EchoFormat
{
    Text,
    [Spelling("openmetrics")] OpenMetrics,
}

/// <summary><c>prometheus.echo</c> writes every sample to Weir's own log, to show what a pipeline does.</summary>
[Component("prometheus.echo", Exports = typeof(PrometheusEchoExports))]
public sealed record PrometheusEchoOptions
{
    /// <summary>Format of the samples.</summary>
    [EmptyIsDefault]
    [Argument("format")]
    public EchoFormat Format { get; init; }
}

/// <summary>Exports of <c>prometheus.echo</c>.</summary>
public sealed record PrometheusEchoExports
{
    /// <summary>Receiver for samples.</summary>
    [Export("receiver")]
    public required ISamplesReceiver Receiver { get; init; }
}

/// <summary>Component <c>prometheus.echo</c>: prints every sample to Weir's own log, to show what a pipeline
/// produces.</summary>
public sealed class PrometheusEchoComponent(IComponentHost host)
    : Component<PrometheusEchoOptions>(host), ISamplesReceiver
{
    private volatile PrometheusEchoOptions _options = new();

    public ISamplesInlet Open() => new Inlet(this);

    protected override ValueTask ApplyAsync(PrometheusEchoOptions options, CancellationToken cancel)
    {
        _options = options;
        Host.Export(new PrometheusEchoExports { Receiver = this });
        return ValueTask.CompletedTask;
    }

    private void Print(SampleBatch batch)
    {
        if (!Log.IsEnabled(LogSeverity.Info)) return;
        var format = _options.Format;
        foreach (ref readonly var sample in batch.Samples)
            Log.Print(Id, "received sample", new LogField("sample", Describe(sample, format)));
    }

    private static string Describe(in Sample sample, EchoFormat format)
    {
        var token = sample.IsHistogram ? WriteToken.Histogram : WriteToken.Sample;
        var time = format == EchoFormat.Text ? sample.Timestamp : sample.Timestamp / 1000m;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{SeriesText.Of(sample.Labels.Labels.ToArray())} {SeriesText.ValueOf(token, sample.Value)} {time}");
    }

    /// <summary>Prints and disposes each batch.</summary>
    private sealed class Inlet(PrometheusEchoComponent owner) : ISamplesInlet
    {
        public ValueTask SendAsync(SampleBatch batch, CancellationToken cancel)
        {
            owner.Print(batch);
            batch.Dispose();
            return ValueTask.CompletedTask;
        }

        public void Dispose()
        {
            // There is nothing to release.
        }
    }
}
