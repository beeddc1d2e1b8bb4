using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Counters and log lines of components.</summary>
internal static class ComponentEvents
{
    /// <summary>Logs a fault when it is new or its error changes, but not when only its counts change.</summary>
    public static void ComponentHealthChanged(
        this NodeEvents node, string component, IReadOnlyList<Fault> before, Health after)
    {
        foreach (var fault in after.Faults)
        {
            if (before.Any(known => known.Kind == fault.Kind && known.Subject == fault.Subject
                && known["error"] == fault["error"] && known["cause"] == fault["cause"])) continue;
            var state = fault.Effect switch
            {
                HealthEffect.Unhealthy => "unhealthy",
                HealthEffect.Blocked => "blocked",
                _ => IsProblem(fault) ? "degraded" : "note",
            };
            var severity = IsProblem(fault) || fault.Kind.WarnsInLog ? LogSeverity.Warn : LogSeverity.Info;
            node.Log.Write(
                severity, component, state, new LogField("reason", fault.Message), new LogField("code", fault.Code));
        }

        if (before.Any(IsProblem) && !after.Faults.Any(IsProblem))
            node.Log.Write(LogSeverity.Info, component, "healthy again", new LogField("reason", after.Message));

        static bool IsProblem(Fault fault) => fault.Level > FaultLevel.Note;
    }

    public static void ComponentRemoved(this NodeEvents node, string component) =>
        node.Log.Write(LogSeverity.Info, component, "removed from the configuration");
}
