using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>What becomes of a label that takes more values than it may.</summary>
public enum CardinalityAction
{
    /// <summary>It stays; the log, the metrics and the API tell of it.</summary>
    Warn,

    /// <summary>It becomes structured metadata, where queries still find it.</summary>
    Demote,

    /// <summary>It is dropped.</summary>
    DropLabel,
}

/// <summary><c>cardinality_guard</c> limits how many values a label may have.</summary>
public sealed record CardinalityOptions
{
    /// <summary>Maximum number of values per label and tenant, counted since the node started.</summary>
    [Argument("max_values_per_label")]
    [Range(Min = "1", Max = "100000")]
    public int ValuesMax { get; init; } = 100;

    /// <summary>Action for a label that exceeds the limit: log a warning, move it to structured metadata, or drop
    /// it.</summary>
    [Argument("action")]
    public CardinalityAction Action { get; init; } = CardinalityAction.Warn;
}
