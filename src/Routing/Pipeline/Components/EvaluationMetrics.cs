using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Measures how long components take to apply their arguments. The metrics' names and buckets are
/// Alloy's.</summary>
internal sealed class EvaluationMetrics(MetricRegistry metrics, TimeProvider time)
{
    private static readonly TimeSpan SlowFrom = TimeSpan.FromMinutes(1);
    private static readonly double[] Seconds = [0.005, 0.025, 0.1, 0.5, 1, 5, 10, 30, 60, 120, 300, 600];

    private readonly Metric _evaluations = Histogram(metrics, "alloy_component_evaluation_seconds",
        "Time taken to apply a component's arguments.");

    private readonly Metric _waits = Histogram(metrics, "alloy_component_dependencies_wait_seconds",
        "Time from a change of exports until a component that refers to them is evaluated.");

    private readonly MetricFamily _slow = metrics.Untyped("alloy_component_evaluation_slow_seconds",
        "Seconds spent in evaluations that took a minute or longer.", "controller_path", "controller_id",
        "component_id");

    /// <param name="started">When the evaluation began, from <see cref="TimeProvider.GetTimestamp"/>.</param>
    public void Evaluated(string component, long started)
    {
        var took = time.GetElapsedTime(started);
        _evaluations.Observe(took.TotalSeconds);
        if (took >= SlowFrom) _slow.With("/", "", component).Add(took.TotalSeconds);
    }

    /// <param name="exported">When the exports changed, from <see cref="TimeProvider.GetTimestamp"/>.</param>
    public void Waited(long exported) => _waits.Observe(time.GetElapsedTime(exported).TotalSeconds);

    private static Metric Histogram(MetricRegistry metrics, string name, string help) =>
        metrics.Histogram(name, help, Seconds, "controller_path", "controller_id").With("/", "");
}
