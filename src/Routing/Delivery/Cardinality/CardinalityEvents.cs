using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>The log messages and metrics of <c>cardinality_guard</c>.</summary>
internal sealed class CardinalityEvents(NodeEvents node)
{
    private readonly MetricFamily _labelsOver = node.Metrics.Counter(
        "weir_cardinality_labels_over_budget_total",
        "Labels that had more values than cardinality_guard allows.", "component_id", "tenant", "action");

    private readonly MetricFamily _entriesChanged = node.Metrics.Counter(
        "weir_cardinality_entries_changed_total",
        "Entries from which cardinality_guard removed a label.", "component_id", "tenant", "action");

    public void LabelOverBudget(string destination, string tenant, string label, CardinalityOptions options)
    {
        var action = ActionName(options.Action);
        _labelsOver.With(destination, tenant, action).Increment();
        node.Log.Write(LogSeverity.Warn, destination, options.Action switch
            {
                CardinalityAction.Demote =>
                    "a label has too many values and is now sent as structured metadata",
                CardinalityAction.DropLabel => "a label has too many values and is now dropped",
                _ => "a label has too many values, and each creates a stream",
            },
            new("label", label), new("tenant", tenant), new("max_values_per_label", options.ValuesMax),
            new("action", action));
    }

    /// <summary>Warns, once per destination, that it has more label names than the guard tracks.</summary>
    public void CardinalityUncounted(string destination, int labelsMax) =>
        node.Log.Write(LogSeverity.Warn, destination,
            "cardinality_guard ignores new labels: there are too many label names",
            new LogField("labels_max", labelsMax));

    /// <summary>Returns the counter of entries from which the guard removed a label.</summary>
    public Metric CardinalityChanged(string destination, string tenant, CardinalityAction action) =>
        _entriesChanged.With(destination, tenant, ActionName(action));

    private static string ActionName(CardinalityAction action) => action switch
    {
        CardinalityAction.Demote => "demote",
        CardinalityAction.DropLabel => "drop_label",
        _ => "warn",
    };
}
