using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>What <c>cardinality_guard</c> says and counts.</summary>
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

    /// <summary>Once for a destination: it has more label names than are counted.</summary>
    public void CardinalityUncounted(string destination, int labelsMax) =>
        node.Log.Write(LogSeverity.Warn, destination,
            "cardinality_guard ignores new labels: there are too many label names",
            new LogField("labels_max", labelsMax));

    /// <summary>Entries of a batch that lost a label to the guard.</summary>
    public Metric CardinalityChanged(string destination, string tenant, CardinalityAction action) =>
        _entriesChanged.With(destination, tenant, ActionName(action));

    private static string ActionName(CardinalityAction action) => action switch
    {
        CardinalityAction.Demote => "demote",
        CardinalityAction.DropLabel => "drop_label",
        _ => "warn",
    };
}
