using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Faro.SourceMaps;

/// <summary>A source map could not be loaded.</summary>
/// <param name="reason">The <c>reason</c> label of the failure metric.</param>
/// <param name="message">Cause and remedy. It contains no URL, because a location's URL may hold a secret.</param>
internal sealed class SourceMapException(string reason, string message) : Exception(message)
{
    public string Reason => reason;
}

/// <summary>Counts and logs source map lookups. Senders trigger the lookups, so the number of series and log lines is
/// bounded.</summary>
internal sealed class SourceMapEvents(IComponentHost host)
{
    /// <summary>Maximum number of <c>origin</c> label values. Further origins are counted as <c>other</c>.</summary>
    public const int OriginsMax = 100;

    private const string Id = "component_id";

    private readonly HashSet<string> _origins = new(StringComparer.Ordinal);
    private readonly RequestRate _warnings = new(perSecond: 1 / 60.0, burst: 10, host.Time);
    private int _unlisted;

    private readonly MetricFamily _cached = host.Events.Metrics.Gauge("faro_receiver_sourcemap_cache_size",
        "Source maps in memory, by the origin of their script.", Id, "origin");

    private readonly MetricFamily _downloads = host.Events.Metrics.Counter("faro_receiver_sourcemap_downloads_total",
        "Downloads of scripts and source maps, by origin and status.", Id, "origin", "http_status");

    private readonly MetricFamily _reads = host.Events.Metrics.Counter("faro_receiver_sourcemap_file_reads_total",
        "Source map file lookups, by origin and status.", Id, "origin", "status");

    private readonly MetricFamily _failures = host.Events.Metrics.Counter("weir_faro_sourcemap_failures_total",
        "Failed source map lookups, by reason: origin, path, file, download, size, malformed, busy.", Id, "reason");

    public void Cached(string script, long change) => _cached.With(host.Id, OriginOf(script)).Add(change);

    /// <param name="status">The HTTP status, or "?" if there was no response.</param>
    public void Downloaded(Uri url, string status) =>
        _downloads.With(host.Id, OriginOf(url.AbsoluteUri), status).Increment();

    public void LookedForFile(string script, string status) =>
        _reads.With(host.Id, OriginOf(script), status).Increment();

    public void Failed(string script, string reason, string why)
    {
        _failures.With(host.Id, reason).Increment();
        if (!_warnings.TryTake()) return;
        host.Events.Log.Write(
            LogSeverity.Warn, host.Id, $"frames stay minified: {why}", new LogField("script", Shown(script)));
    }

    /// <summary>Counts a script whose origin is not listed. Logs only once, because most pages load third-party
    /// scripts.</summary>
    public void Unlisted(string script)
    {
        _failures.With(host.Id, "origin").Increment();
        if (Interlocked.Exchange(ref _unlisted, 1) > 0) return;
        host.Events.Log.Write(LogSeverity.Info, host.Id,
            "frames stay minified: to download their source map, list the script's origin in download_from_origins",
            new LogField("script", Shown(script)));
    }

    /// <summary>Formats a script's URL for the log, without password and query.</summary>
    private static string Shown(string script)
    {
        var url = ParseHttp(script);
        return url is null ? "?" : new DisplayUrl(url.AbsoluteUri).Brief;
    }

    private static Uri? ParseHttp(string script) =>
        Uri.TryCreate(script, UriKind.Absolute, out var url) && ListedOrigin.IsHttp(url) ? url : null;

    private string OriginOf(string script)
    {
        var origin = ParseHttp(script)?.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped) ?? "?";
        lock (_origins)
        {
            if (_origins.Count < OriginsMax) _origins.Add(origin);
            return _origins.Contains(origin) ? origin : "other";
        }
    }
}
