using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Computes the node's traffic rates from its counters, each time the node reports its state. Not
/// thread-safe.</summary>
internal sealed class TrafficMeter(MetricRegistry metrics, TimeProvider time)
{
    /// <summary>The time constant of the averages: traffic older than this has about a third of the weight.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private readonly Rate _readLines = new(metrics, "weir_read_lines_total");
    private readonly Rate _readBytes = new(metrics, "weir_read_bytes_total");
    private readonly Rate _readSamples = new(metrics, "weir_read_samples_total");
    private readonly Rate _readSpans = new(metrics, "weir_read_spans_total");
    private readonly Rate _deliveredSpans = new(metrics, "otelcol_exporter_sent_spans_total");

    private readonly Rate _deliveredLines = new(
        metrics, "loki_write_sent_entries_total", "otelcol_exporter_sent_log_records_total");

    private readonly MinuteRate _scrapedSamples = new(metrics, "weir_read_samples_total");

    private readonly MinuteRate _deliveredSamples = new(
        metrics, "prometheus_remote_storage_samples_total", "otelcol_exporter_sent_metric_points_total");

    private readonly Rate _deliveredBytes = new(
        metrics, "loki_write_sent_bytes_total", "prometheus_remote_storage_bytes_total",
        "weir_otlp_sent_bytes_total");

    private long _readAt = time.GetTimestamp();

    public TrafficState Read()
    {
        var elapsed = time.GetElapsedTime(_readAt);
        _readAt = time.GetTimestamp();
        var (samples, spans) = (_deliveredSamples.Read(elapsed), _deliveredSpans.Read(elapsed));
        var scraped = _scrapedSamples.Read(elapsed);
        return new TrafficState
        {
            // The line counter includes samples. Replace their share with the one-minute average of ReadSamples.
            ReadLines = Math.Max(_readLines.Read(elapsed) - _readSamples.Read(elapsed), 0) + scraped,
            ReadBytes = _readBytes.Read(elapsed),
            ReadSamples = scraped,
            ReadSpans = _readSpans.Read(elapsed),
            DeliveredLines = _deliveredLines.Read(elapsed) + samples + spans,
            DeliveredSamples = samples,
            DeliveredSpans = spans,
            DeliveredBytes = _deliveredBytes.Read(elapsed),
        };
    }

    /// <summary>The average of the last minute. Samples arrive once per scrape interval, which is a minute by default,
    /// so a shorter window would swing between zero and several times the rate.</summary>
    private sealed class MinuteRate(MetricRegistry metrics, params string[] counters)
    {
        private const int WindowSeconds = 60;

        // Readings of the running total, at most one per second. Those before the start of the window are dropped,
        // except the newest.
        private readonly List<(double Seconds, double Total)> _readings = [(0, 0)];
        private double _seconds, _sum, _total;

        public double Read(TimeSpan elapsed)
        {
            var sum = counters.Sum(metrics.Sum);
            (_seconds, _total, _sum) = (_seconds + elapsed.TotalSeconds, _total + Math.Max(sum - _sum, 0), sum);
            if (_seconds - _readings[^1].Seconds >= 1) _readings.Add((_seconds, _total));
            while (_readings is [_, var next, ..] && _seconds - next.Seconds >= WindowSeconds) _readings.RemoveAt(0);
            return (_total - _readings[0].Total) / Math.Max(_seconds - _readings[0].Seconds, Window.TotalSeconds);
        }
    }

    /// <summary>An exponential average over the sum of counters.</summary>
    private sealed class Rate(MetricRegistry metrics, params string[] counters)
    {
        private double _sum;
        private double _rate;

        public double Read(TimeSpan elapsed)
        {
            var sum = counters.Sum(metrics.Sum);
            // Ignore a decrease: the sum falls when the series of a deleted file or tenant are removed.
            var more = Math.Max(sum - _sum, 0);
            _sum = sum;
            if (elapsed <= TimeSpan.Zero) return _rate;
            var kept = Math.Exp(-elapsed / Window);
            return _rate = _rate * kept + more / elapsed.TotalSeconds * (1 - kept);
        }
    }
}
