using System.Globalization;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>The metrics of one push source. They have Alloy's names where Alloy has the same metric.</summary>
internal sealed class ApiMetrics
{
    private static readonly double[] Seconds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25];
    private static readonly double[] Sizes = [1e6, 2.5e6, 5e6, 1e7, 2.5e7, 5e7, 1e8, 2.5e8];

    private readonly MetricFamily _durations;
    private readonly MetricFamily _refused;
    private readonly MetricFamily _dropped;
    private readonly string _component;

    private ApiMetrics(
        MetricRegistry metrics, string component, string prefix, string written, string writtenHelp, string own,
        string content)
    {
        _component = component;
        _durations = metrics.Histogram($"{prefix}_request_duration_seconds",
            "Time (in seconds) spent serving HTTP requests.", Seconds, "component_id", "route", "status_code");
        Requests = metrics.Gauge($"{prefix}_inflight_requests",
            "Current number of inflight requests.", "component_id").With(component);
        MessageBytes = metrics.Histogram($"{prefix}_request_message_bytes",
            "Size (in bytes) of messages received in the request.", Sizes, "component_id").With(component);
        Entries = metrics.Counter(written, writtenHelp, "component_id").With(component);
        _refused = metrics.Counter($"{own}_refused_pushes_total",
            "Rejected pushes, by reason: bytes, count or time (limits on pending pushes), slow, credentials, tenants.",
            "component_id", "reason");
        _dropped = metrics.Counter($"{own}_dropped_{content}_total",
            $"{char.ToUpperInvariant(content[0])}{content[1..]} dropped intentionally, by reason.", "component_id",
            "reason");
        Unwanted = _dropped.With(component, "relabel");
    }

    public static ApiMetrics OfLines(MetricRegistry metrics, string component) => new(
        metrics, component, "loki_source_api", "loki_source_api_entries_written", "Total number of entries written.",
        "weir_source_api", "lines");

    public static ApiMetrics OfSamples(MetricRegistry metrics, string component) => new(
        metrics, component, "prometheus_receive_http", "prometheus_forwarded_samples_total",
        "Total number of samples sent to downstream components.", "weir_receive_http", "samples");

    public static ApiMetrics OfHeroku(MetricRegistry metrics, string component) => new(
        metrics, component, "loki_source_heroku_drain_target", "loki_source_heroku_drain_entries_total",
        "Number of successful entries received by the Heroku target", "weir_source_heroku", "lines");

    public static ApiMetrics OfFirehose(MetricRegistry metrics, string component) => new(
        metrics, component, "loki_source_awsfirehose", "weir_source_awsfirehose_entries_total",
        "Entries accepted.", "weir_source_awsfirehose", "lines");

    public Metric Requests { get; }

    public Metric MessageBytes { get; }

    public Metric Entries { get; }

    public Metric Unwanted { get; }

    /// <summary>Counts a rejected push.</summary>
    public void Refused(string reason) => _refused.With(_component, reason).Increment();

    /// <summary>Counts the lines of streams that were rejected for invalid labels.</summary>
    public void DropForLabels(long lines) => _dropped.With(_component, "invalid_labels").Add(lines);

    public void Observe(string route, int status, TimeSpan duration) =>
        _durations.With(_component, route, status.ToString(CultureInfo.InvariantCulture))
            .Observe(duration.TotalSeconds);
}
