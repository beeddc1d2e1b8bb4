using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>The action for a label that has more values than allowed.</summary>
public enum CardinalityAction
{
    /// <summary>The label stays, and is reported in the log, the metrics and the API.</summary>
    Warn,

    /// <summary>The label becomes structured metadata, where queries still find it.</summary>
    Demote,

    /// <summary>The label is dropped.</summary>
    DropLabel,
}

/// <summary><c>cardinality_guard</c> limits how many values a label may have.</summary>
public sealed record CardinalityOptions
{
    /// <summary>Maximum number of values per label and tenant, counted since the node started or this block was last
    /// changed.</summary>
    [Argument("max_values_per_label")]
    [Range(Min = "1", Max = "100000")]
    public int ValuesMax { get; init; } = 100;

    /// <summary>Action for a label that exceeds the limit: log a warning, move it to structured metadata, or drop
    /// it.</summary>
    [Argument("action")]
    public CardinalityAction Action { get; init; } = CardinalityAction.Warn;
}
