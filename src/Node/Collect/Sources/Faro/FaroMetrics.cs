using System.Globalization;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Collect.Sources.Faro;

/// <summary>The metrics of one <c>faro.receiver</c>. They have Alloy's names where Alloy has the same metric.</summary>
internal sealed class FaroMetrics(MetricRegistry metrics, string component)
{
    private const string Id = "component_id";
    private const double MiB = 1024 * 1024;

    private static readonly double[] Seconds =
        [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100];

    private static readonly double[] Sizes =
        [MiB, 2.5 * MiB, 5 * MiB, 10 * MiB, 25 * MiB, 50 * MiB, 100 * MiB, 250 * MiB];

    /// <summary>Counters of accepted items, indexed by <see cref="FaroKind"/>.</summary>
    private readonly Metric[] _items =
    [
        metrics.Counter("faro_receiver_logs_total", "Logs accepted.", Id).With(component),
        metrics.Counter("faro_receiver_exceptions_total", "Exceptions accepted.", Id).With(component),
        metrics.Counter("faro_receiver_measurements_total", "Measurements accepted.", Id).With(component),
        metrics.Counter("faro_receiver_events_total", "Events accepted.", Id).With(component),
    ];

    private readonly MetricFamily _errors = metrics.Counter("faro_receiver_exporter_errors_total",
        "Requests whose lines or traces the pipeline did not accept.", Id, "exporter");

    private readonly MetricFamily _durations = metrics.Histogram("faro_receiver_request_duration_seconds",
        "Request duration in seconds.", Seconds, Id, "method", "route", "status_code", "ws");

    private readonly MetricFamily _received = metrics.Histogram("faro_receiver_request_message_bytes",
        "Size of the requests.", Sizes, Id, "method", "route");

    private readonly MetricFamily _sent = metrics.Histogram("faro_receiver_response_message_bytes",
        "Size of the responses.", Sizes, Id, "method", "route");

    private readonly MetricFamily _requests = metrics.Gauge("faro_receiver_inflight_requests",
        "Requests in flight.", Id, "method", "route");

    private readonly MetricFamily _decisions = metrics.Counter("faro_receiver_rate_limiter_requests_total",
        "Requests per application, by whether the rate limit allowed them.", Id, "app", "env", "allowed");

    private readonly MetricFamily _apps = metrics.Gauge("faro_receiver_rate_limiter_active_app",
        "Applications that have their own rate limit.", Id);

    private readonly MetricFamily _refused = metrics.Counter("weir_faro_refused_requests_total",
        "Rejected requests, by reason: origin, credentials, rate, size, malformed, slow, busy.",
        Id, "reason");

    public void Took(FaroPayload payload)
    {
        foreach (var (kind, count) in payload.Items.CountBy(item => item.Kind)) _items[(int)kind].Add((long)count);
    }

    public void Refused(string reason) => _refused.With(component, reason).Increment();

    /// <param name="signal"><c>logs</c> or <c>traces</c>.</param>
    public void NotHandedOver(string signal) => _errors.With(component, $"{signal} exporter").Increment();

    public void Began(string method, string route) => _requests.With(component, method, route).Add(1L);

    public void Ended(string method, string route, HttpContext context, TimeSpan duration)
    {
        var status = context.Response.StatusCode.ToString(CultureInfo.InvariantCulture);
        _durations.With(component, method, route, status, "false").Observe(duration.TotalSeconds);
        _sent.With(component, method, route).Observe(context.Response.ContentLength ?? 0);
        _requests.With(component, method, route).Add(-1L);
    }

    public void Received(string method, string route, long bytes) =>
        _received.With(component, method, route).Observe(bytes);

    public void Decided(string app, string environment, bool isAllowed) =>
        _decisions.With(component, app, environment, isAllowed ? "true" : "false").Increment();

    public void AppCame() => _apps.With(component).Add(1L);

    /// <summary>Records that an application's rate limiter was removed. Also deletes the application's metric series,
    /// because senders can choose any number of names.</summary>
    public void AppLeft(string app, string environment)
    {
        _apps.With(component).Add(-1L);
        _decisions.Remove(component, app, environment, "true");
        _decisions.Remove(component, app, environment, "false");
    }
}
