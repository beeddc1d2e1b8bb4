using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Collect.Metrics.Scraping;

/// <summary>The metrics of a scraping component. They have the names of Prometheus and Alloy where those have the same
/// metric.</summary>
internal sealed class ScrapeMetrics(MetricRegistry metrics, string component, LedgerNotes ledger) : ILossCounter
{
    private const string Id = "component_id";

    private static readonly double[] LatencyBounds = [0.0001, 0.001, 0.01, 0.1, 1, 10, 60];

    private readonly MetricFamily _failures = metrics.Counter(
        "weir_scrape_failures_total", "Failed scrapes, by reason.", Id, "reason");

    private readonly MetricFamily _intervals = metrics.Histogram("prometheus_target_interval_length_seconds",
        "Actual intervals between scrapes.", [], Id, "interval");

    private readonly Metric _givenUp = metrics.Counter(
        "weir_scrape_samples_given_up_total",
        "Samples dropped on stop because the spool rejected writes or a downstream component failed.", Id)
        .With(component);

    private readonly Metric _bodySizeExceeded = metrics.Counter(
        "prometheus_target_scrapes_exceeded_body_size_limit_total",
        "Scrapes that failed because the response was too large.", Id).With(component);

    private readonly Metric _targetsExceeded = metrics.Counter(
        "prometheus_target_scrape_pool_exceeded_target_limit_total",
        "Scrapes that failed because there were too many targets.", Id).With(component);

    private readonly Metric _samplesExceeded = metrics.Counter(
        "prometheus_target_scrapes_exceeded_sample_limit_total",
        "Scrapes that failed because the response had too many samples.", Id).With(component);

    /// <inheritdoc/>
    public string Source => component;

    public bool CanWait => false;

    public Metric Targets { get; } = metrics.Gauge(
        "prometheus_scrape_targets_gauge", "Number of targets this component is configured to scrape", Id)
        .With(component);

    public Metric Moved { get; } = metrics.Counter("prometheus_scrape_targets_moved_total",
        "Number of targets that have moved from this cluster node to another one", Id).With(component);

    public Metric Forwarded { get; } = metrics.Counter(
        "prometheus_forwarded_samples_total", "Samples sent to downstream components.", Id).With(component);

    public Metric Latency { get; } = metrics.Histogram(
        "prometheus_fanout_latency", "Seconds spent forwarding a batch of samples.", LatencyBounds, Id)
        .With(component);

    /// <summary>Counts scrapes that were skipped because the previous one was still running or under
    /// backpressure.</summary>
    public Metric Skipped { get; } = metrics.Counter(
        "weir_scrape_skipped_total", "Scrapes skipped while the previous one was running.", Id).With(component);

    public Metric Duplicates { get; } = metrics.Counter("prometheus_target_scrapes_sample_duplicate_timestamp_total",
        "Samples dropped because their series was duplicated in the response.", Id).With(component);

    public Metric OutOfBounds { get; } = metrics.Counter("prometheus_target_scrapes_sample_out_of_bounds_total",
        "Samples dropped because their timestamp is out of bounds.", Id).With(component);

    /// <inheritdoc/>
    public void GiveUp(int lines)
    {
        _givenUp.Add((long)lines);
        ledger.Missed(component, "given_up", lines);
    }

    /// <summary>Counts samples dropped by <c>metricRelabelings</c>, which only the Prometheus Operator's resources
    /// have.</summary>
    public void Dropped(int samples) => metrics.Counter(
        "weir_operator_samples_dropped_total", "Samples that the metricRelabelings of a resource dropped.", Id)
        .With(component).Add((long)samples);

    public void Began(TimeSpan planned, TimeSpan actual) =>
        _intervals.With(component, GoDuration.Format(planned)).Observe(actual.TotalSeconds);

    public void Failed(ScrapeFailure failure)
    {
        if (failure == ScrapeFailure.BodySizeLimit) _bodySizeExceeded.Increment();
        else if (failure == ScrapeFailure.TargetLimit) _targetsExceeded.Increment();
        else if (failure == ScrapeFailure.SampleLimit) _samplesExceeded.Increment();
        _failures.With(component, failure switch
        {
            ScrapeFailure.Connection => "connection",
            ScrapeFailure.Timeout => "timeout",
            ScrapeFailure.Status => "status",
            ScrapeFailure.BodySizeLimit => "body_size_limit",
            ScrapeFailure.TargetLimit => "target_limit",
            ScrapeFailure.SampleLimit => "sample_limit",
            ScrapeFailure.Exporter => "exporter",
            _ => "page",
        }).Increment();
    }
}
