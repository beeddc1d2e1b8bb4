using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Fleet.RemoteConfig;

/// <summary>The metrics of <c>remotecfg</c>, with the same names as in Alloy.</summary>
internal sealed class RemotecfgMetrics(MetricRegistry metrics, TimeProvider time)
{
    private readonly Metric _isLoaded = metrics.Gauge(
        "remotecfg_last_load_successful", "1 when the newest remote configuration is loaded.").With();

    private readonly Metric _loadedAt = metrics.Gauge(
        "remotecfg_last_load_success_timestamp_seconds", "When a remote configuration was last loaded.").With();

    private readonly Metric _attempts = metrics.Counter(
        "remotecfg_load_attempts_total", "Requests for the remote configuration.").With();

    private readonly Metric _failures = metrics.Counter(
        "remotecfg_load_failures_total", "Remote configurations that could not be fetched or loaded.").With();

    /// <summary>When a remote configuration was last loaded, or null if none was.</summary>
    public DateTimeOffset? TakenAt { get; private set; }

    public void Asked() => _attempts.Increment();

    public void Taken()
    {
        TakenAt = time.GetUtcNow();
        _loadedAt.Set(TakenAt.Value.ToUnixTimeSeconds());
    }

    public void Failed() => _failures.Increment();

    public void Settled(bool isInForce) => _isLoaded.Set(isInForce ? 1 : 0);
}
