using Weir.Node.Watch.Alerting.State;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Watch.Alerting.Notifying;

/// <summary>The metric of firing alerts. Only the evaluator has series, so that a sum over all nodes is right.
/// </summary>
internal static class FiringGauge
{
    public static IDisposable Register(MetricRegistry metrics, AlertState state)
    {
        var gauge = metrics.Gauge("weir_alerts_firing", "Firing alerts, silenced or not.", "alertname", "tenant");
        return metrics.OnCollect(() =>
        {
            var firing = state.CountFiring();
            foreach (var labels in gauge.Series.Select(series => series.LabelValues))
                if (!firing.ContainsKey((labels[0], labels[1]))) gauge.Remove([.. labels]);
            foreach (var ((name, tenant), count) in firing) gauge.With(name, tenant).Set(count);
        });
    }
}
