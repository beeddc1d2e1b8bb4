using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Metrics.Monitors;

/// <summary>Says how a <c>prometheus.operator.…</c> is: its lists of resources, the resources, and their
/// targets.</summary>
/// <remarks>Its health names the worst. Each trouble is logged and counted when it begins.</remarks>
internal sealed class MonitorHealth(IComponentHost host)
{
    private readonly MetricFamily _failures = host.Events.Metrics.Counter(
        "weir_operator_failures_total",
        "Problems detected, by reason: forbidden, missing_kind, unreachable, invalid.", "component_id", "reason");

    private readonly MetricFamily _resources = host.Events.Metrics.Gauge(
        "weir_operator_resources", "Selected resources, by state: ok, troubled.", "component_id", "state");

    private readonly Lock _gate = new();
    private HashSet<Trouble> _known = [];
    private (HealthState State, string Message) _ofResources = (HealthState.Unknown, "");
    private (HealthState State, string Message) _ofTargets = (HealthState.Healthy, "0 targets");

    public void ReportTargets(HealthState state, string message)
    {
        lock (_gate)
        {
            _ofTargets = (state, message);
            Report();
        }
    }

    /// <param name="ofLists">Why resources are not known, or their changes.</param>
    public void ReportResources(MonitorKind kind, IReadOnlyList<Trouble> ofLists, IReadOnlyList<KnownMonitor> monitors)
    {
        List<Trouble> all =
        [
            .. ofLists.Select(trouble => trouble with { Text = $"{kind.Name}s cannot be watched: {trouble.Text}" }),
            .. from monitor in monitors
               from trouble in monitor.Troubles
               select trouble with { Text = $"{kind.Name} {monitor.Resource.Key}: {trouble.Text}" },
        ];
        var troubled = monitors.Count(monitor => monitor.Troubles.Count > 0);
        _resources.With(host.Id, "ok").Set(monitors.Count - troubled);
        _resources.With(host.Id, "troubled").Set(troubled);
        lock (_gate)
        {
            foreach (var trouble in all.Except(_known))
            {
                _failures.With(host.Id, trouble.Reason).Increment();
                host.Events.Log.Write(LogSeverity.Warn, host.Id, trouble.Text);
            }

            _known = [.. all];
            _ofResources = all is [var first, ..]
                ? (ofLists.Count > 0 ? HealthState.Unhealthy : HealthState.Degraded, first.Text)
                : (HealthState.Healthy, $"{monitors.Count} {kind.Name}{(monitors.Count == 1 ? "" : "s")}");
            Report();
        }
    }

    private void Report()
    {
        if (_ofTargets.State != HealthState.Blocked && _ofResources.State != HealthState.Healthy)
            host.Report(_ofResources.State, _ofResources.Message);
        else if (_ofTargets.State != HealthState.Healthy) host.Report(_ofTargets.State, _ofTargets.Message);
        else host.Report(HealthState.Healthy, $"{_ofResources.Message}, {_ofTargets.Message}");
    }
}
