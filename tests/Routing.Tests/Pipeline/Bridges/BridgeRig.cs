using System.Globalization;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Pipeline.Bridges;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;
using Weir.Routing.Pipeline.Scraping;
using Weir.Routing.Pipeline.Telemetry;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Bridges;

/// <summary>One target, whose scrapes go through <c>prometheus.relabel</c> to <c>otelcol.receiver.prometheus</c>.
/// </summary>
internal sealed class BridgeRig : ILossCounter, IDisposable
{
    private readonly PageReader _reader = new();
    private readonly ScrapeOrigin _origin;
    private readonly TargetSamples _target;
    private readonly PrometheusReceiverComponent _receiver;
    private long _now;

    private BridgeRig(string instance)
    {
        var labels = Host.Labels.Of([new Label("job", "j"), new Label("instance", instance)]);
        _origin = new ScrapeOrigin(labels, "https");
        _target = new TargetSamples(Host.Labels, labels, new ScrapeRules { HonorsLabels = true });
        _receiver = new PrometheusReceiverComponent(Host);
    }

    public RecordingHost Host { get; } = new("otelcol.receiver.prometheus.t", new ManualTime());

    public CollectingTelemetry Output { get; } = new();

    public ISamplesInlet Inlet { get; private set; } = null!;

    public int Lost { get; private set; }

    public string Source => "prometheus.scrape.t";

    public static async Task<BridgeRig> CreateAsync(string instance = "web:80", params RuleOptions[] rules)
    {
        var rig = new BridgeRig(instance);
        var output = new TelemetryOutputOptions { Metrics = [rig.Output] };
        await rig._receiver.ApplyAsync((object)new PrometheusReceiverOptions { Output = output }, default);
        var relabel = new PrometheusRelabelComponent(new RecordingHost("prometheus.relabel.t"));
        await relabel.ApplyAsync(new PrometheusRelabelOptions { ForwardTo = [rig._receiver], Rules = rules }, default);
        rig.Inlet = relabel.Open();
        return rig;
    }

    /// <summary>One line for each point: type, name, attributes and the fields that are set.</summary>
    public static IEnumerable<string> Describe(Metric metric) => metric.DataCase switch
    {
        Metric.DataOneofCase.Gauge => metric.Gauge.DataPoints.Select(point => Describe("gauge", metric, point)),
        Metric.DataOneofCase.Sum => metric.Sum.DataPoints.Select(
            point => Describe(metric.Sum.IsMonotonic ? "counter" : "sum", metric, point)),
        Metric.DataOneofCase.Histogram => metric.Histogram.DataPoints.Select(point => Join(
            "histogram", metric.Name + Describe(point.Attributes), point.Flags == 1 ? "stale" : $"count={point.Count}",
            point.HasSum ? $"sum={Format(point.Sum)}" : "",
            $"[{string.Join(' ', point.ExplicitBounds.Select(Format))}]=[{string.Join(' ', point.BucketCounts)}]",
            DescribeRest(point.StartTimeUnixNano, point.Exemplars))),
        Metric.DataOneofCase.Summary => metric.Summary.DataPoints.Select(point => Join(
            "summary", metric.Name + Describe(point.Attributes),
            point.Flags == 1 ? "stale" : $"count={point.Count} sum={Format(point.Sum)}",
            Join([.. point.QuantileValues.Select(value => $"{Format(value.Quantile_)}={Format(value.Value)}")]),
            DescribeRest(point.StartTimeUnixNano, []))),
        _ => metric.ExponentialHistogram.DataPoints.Select(point => Join(
            "exponential", metric.Name + Describe(point.Attributes),
            point.Flags == 1 ? "stale" : $"count={point.Count} sum={Format(point.Sum)} scale={point.Scale} "
                + $"zero={point.ZeroCount}<{Format(point.ZeroThreshold)}",
            Describe("+", point.Positive), Describe("-", point.Negative),
            DescribeRest(point.StartTimeUnixNano, point.Exemplars))),
    };

    public static string Describe(IEnumerable<KeyValue> attributes)
    {
        var text = string.Join(',', attributes.Select(pair => $"{pair.Key}={pair.Value.StringValue}"));
        return text.Length > 0 ? $"{{{text}}}" : "";
    }

    /// <param name="page">OpenMetrics, with | for a line break and single quotes; null if the target is gone.</param>
    public List<SampleBatch> Read(string? page, bool reports = false)
    {
        _now += 1000;
        if (page is null)
        {
            _target.EndTarget(_now);
        }
        else
        {
            _target.Begin(_now);
            var text = Encoding.UTF8.GetBytes(page.Replace('|', '\n').Replace('\'', '"') + "\n# EOF\n");
            var options = new PageOptions(_now);
            var isRead = _reader.TryRead(text, ExpositionFormat.OpenMetrics, options, _target, out var problem);
            Assert.True(isRead, problem);
            _target.End();
            if (reports) _target.Report("up", 1);
        }

        var batches = _target.Take().ToList();
        foreach (var batch in batches)
        {
            batch.Origin = _origin;
            batch.Losses = this;
        }

        return batches;
    }

    /// <returns>The points that these batches gave.</returns>
    public async Task<List<string>> SendAsync(params IEnumerable<SampleBatch> batches)
    {
        var before = Output.Metrics.Count;
        foreach (var batch in batches) await Inlet.SendAsync(batch, default);
        return [.. Output.Metrics.Skip(before).SelectMany(Describe)];
    }

    public Task<List<string>> ScrapeAsync(string? page) => SendAsync(Read(page));

    public void GiveUp(int lines) => Lost += lines;

    public void Dispose() => Inlet.Dispose();

    private static string Format(double number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Join(params string[] parts) => string.Join(' ', parts.Where(part => part.Length > 0));

    private static string Describe(string type, Metric metric, NumberPoint point) => Join(
        type, metric.Name + Describe(point.Attributes), point.Flags == 1 ? "stale" : Format(point.AsDouble),
        DescribeRest(point.StartTimeUnixNano, point.Exemplars));

    private static string Describe(string sign, Buckets? buckets) =>
        buckets is null ? "" : $"{sign}{buckets.Offset}:[{string.Join(' ', buckets.BucketCounts)}]";

    private static string DescribeRest(ulong start, IEnumerable<Exemplar> exemplars) => Join(
    [
        start > 0 ? $"start={start}" : "",
        .. exemplars.Select(exemplar => Join(
            $"# {Format(exemplar.AsDouble)}@{exemplar.TimeUnixNano}", Convert.ToHexStringLower(exemplar.TraceId.Span),
            Convert.ToHexStringLower(exemplar.SpanId.Span), Describe(exemplar.FilteredAttributes))),
    ]);
}
