using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Counters and log lines of components.</summary>
internal static class ComponentEvents
{
    public static void ComponentHealthChanged(
        this NodeEvents node, string component, HealthState before, HealthState after, string message)
    {
        if (after == HealthState.Unhealthy)
            node.Log.Write(LogSeverity.Warn, component, "unhealthy", new LogField("reason", message));
        else if (after == HealthState.Degraded)
            node.Log.Write(LogSeverity.Warn, component, "degraded", new LogField("reason", message));
        else if (after == HealthState.Blocked)
            node.Log.Write(LogSeverity.Warn, component, "blocked", new LogField("reason", message));
        else if (before is HealthState.Unhealthy or HealthState.Degraded or HealthState.Blocked)
            node.Log.Write(LogSeverity.Info, component, "healthy again", new LogField("reason", message));
    }

    public static void ComponentRemoved(this NodeEvents node, string component) =>
        node.Log.Write(LogSeverity.Info, component, "removed from the configuration");
}
