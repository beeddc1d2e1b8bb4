using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>Reports the health of a <c>prometheus.operator.…</c> component, from its resource listings, its resources
/// and their targets.</summary>
/// <remarks>Each fault of a listing or a resource is logged and counted when it begins. The faults of targets only
/// become part of the reported health.</remarks>
internal sealed class MonitorHealth(IComponentHost host)
{
    private readonly MetricFamily _failures = host.Events.Metrics.Counter(
        "weir_operator_failures_total",
        "Problems detected, by reason: forbidden, missing_kind, unreachable, invalid.", "component_id", "reason");

    private readonly MetricFamily _resources = host.Events.Metrics.Gauge(
        "weir_operator_resources", "Selected resources, by state: ok, troubled.", "component_id", "state");

    private readonly Lock _gate = new();
    private IReadOnlyList<Fault> _ofResources = [], _ofTargets = [];
    private string? _resourceCount; // status text such as "3 Probes"; null until the first listing
    private string _targetCount = "0 targets";

    public static Fault CreateInvalid(string error) => ScrapeFaults.ResourceInvalid.Create().With("error", error);

    public void ReportTargets(IReadOnlyList<Fault> faults, string count)
    {
        lock (_gate)
        {
            (_ofTargets, _targetCount) = (faults, count);
            Report();
        }
    }

    /// <param name="ofLists">The faults of listing and watching the resources.</param>
    public void ReportResources(MonitorKind kind, IReadOnlyList<Fault> ofLists, IReadOnlyList<KnownMonitor> monitors)
    {
        List<Fault> all =
        [
            .. ofLists,
            .. monitors.SelectMany(
                monitor => monitor.Faults, (monitor, fault) => Attribute(fault, $"{kind.Name} {monitor.Resource.Key}")),
        ];
        var troubled = monitors.Count(monitor => monitor.Faults.Count > 0);
        _resources.With(host.Id, "ok").Set(monitors.Count - troubled);
        _resources.With(host.Id, "troubled").Set(troubled);
        lock (_gate)
        {
            foreach (var fault in all.Except(_ofResources))
            {
                _failures.With(host.Id, GetReason(fault.Kind)).Increment();
                host.Events.Log.Write(LogSeverity.Warn, host.Id, fault.Message);
            }

            (_ofResources, _resourceCount) = (all, $"{monitors.Count} {kind.Name}{(monitors.Count == 1 ? "" : "s")}");
            Report();
        }
    }

    /// <summary>Names the resource in one of its faults, and sets the level to warning, because the other resources are
    /// still scraped.</summary>
    private static Fault Attribute(Fault fault, string resource) => fault with
    {
        Level = FaultLevel.Warning, Subject = fault.Subject.Length > 0 ? $"{fault.Subject} for {resource}" : resource,
    };

    private static string GetReason(FaultKind kind) =>
        kind == KubernetesFaults.Forbidden ? "forbidden"
        : kind == KubernetesFaults.ResourceUnknown ? "missing_kind"
        : kind == ScrapeFaults.ResourceInvalid || kind == DiscoveryFaults.ObjectMissing ? "invalid" : "unreachable";

    private void Report()
    {
        if (_resourceCount is null) host.Report(HealthState.Unknown, "");
        else host.Report([.. _ofResources, .. _ofTargets], $"{_resourceCount}, {_targetCount}");
    }
}
