using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Prometheus;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Writes a host's metrics by running each collector. A failed collector is omitted and marked, and does not
/// affect the others.</summary>
/// <param name="collectors">The collectors by name, in output order.</param>
/// <param name="hasOwn">Whether to include the Weir process's own metrics.</param>
/// <param name="time">The clock that times each collector.</param>
internal sealed class UnixExporter(
    IReadOnlyList<KeyValuePair<string, ICollector>> collectors, bool hasOwn, TimeProvider time) : IMetricsExporter
{
    private static readonly Family Duration = Family.Gauge(
        "node_scrape_collector_duration_seconds", "node_exporter: Duration of a collector scrape.");

    private static readonly Family Success = Family.Gauge(
        "node_scrape_collector_success", "node_exporter: Whether a collector succeeded.");

    private readonly HostFiles _files = new();
    private readonly FamilyPage _collected = new();
    private readonly FamilyPage _scrapes = new();
    private readonly SortedDictionary<string, CollectorFailure> _failures = new(StringComparer.Ordinal);

    /// <summary>Called after each scrape.</summary>
    public Action? Collected { get; set; }

    /// <summary>Why collectors, or parts of them, were omitted from the last scrape, by collector name.</summary>
    public IReadOnlyDictionary<string, CollectorFailure> Failures
    {
        get
        {
            lock (_failures) return new SortedDictionary<string, CollectorFailure>(_failures, StringComparer.Ordinal);
        }
    }

    /// <summary>The error message of each entry in <see cref="Failures"/>, by collector name.</summary>
    public IReadOnlyDictionary<string, string> Problems =>
        Failures.ToDictionary(one => one.Key, one => one.Value.Reason, StringComparer.Ordinal);

    /// <inheritdoc/>
    public async ValueTask WriteAsync(ExpositionWriter page, CancellationToken cancel)
    {
        // A cancelled scrape may have left samples.
        _collected.Clear();
        _scrapes.Clear();
        foreach (var (name, collector) in collectors)
        {
            var started = time.GetTimestamp();
            var isCollected = await TryCollectAsync(name, collector, cancel);
            if (isCollected) _collected.MoveTo(page);
            else _collected.Clear();
            _scrapes.Add(Duration, time.GetElapsedTime(started).TotalSeconds, ("collector", name));
            _scrapes.Add(Success, isCollected ? 1 : 0, ("collector", name));
        }

        if (hasOwn) OwnMetrics.Collect(_files, _scrapes);
        _scrapes.MoveTo(page);
        BuildInfo.Write(page, "node_exporter");
        Collected?.Invoke();
    }

    private async ValueTask<bool> TryCollectAsync(string name, ICollector collector, CancellationToken cancel)
    {
        CollectorFailure? failure;
        var isCollected = false;
        try
        {
            await collector.PrepareAsync(cancel);
            _files.DeniedPath = null;
            isCollected = collector.Collect(_files, _collected);
            // Report an unreadable file only if the collector failed as a whole. Some collectors work without the few
            // files that only root may read, such as serial numbers.
            failure = collector.Failure ?? (!isCollected && _files.DeniedPath is { } path
                ? new CollectorFailure($"{path} cannot be read: permission denied", IsDenied: true) : null);
        }
        catch (Exception unreadable) when (unreadable is IOException or InvalidDataException
            or UnauthorizedAccessException)
        {
            failure = new CollectorFailure(unreadable.Message, IsDenied: unreadable is UnauthorizedAccessException);
        }

        lock (_failures)
        {
            if (failure is null) _failures.Remove(name);
            else _failures[name] = failure;
        }

        return isCollected;
    }
}
