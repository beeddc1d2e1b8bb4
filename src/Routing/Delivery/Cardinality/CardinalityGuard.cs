using Weir.Protocol.Batches;
using Weir.Protocol.Loki;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>The cardinality of one label of one tenant, as <c>cardinality_guard</c> has counted it.</summary>
/// <param name="Destination">Id of the component.</param>
/// <param name="Tenant">The tenant; empty for entries without one.</param>
/// <param name="Values">The number of distinct values: exact up to the limit, and an estimate above it.</param>
/// <param name="IsOverBudget">Whether the label has exceeded its limit, so that the action applies.</param>
public sealed record LabelCardinality(
    string Destination, string Tenant, string Label, long Values, int ValuesMax, bool IsOverBudget,
    CardinalityAction Action);

/// <summary>A stream after the guard has been applied.</summary>
/// <param name="Labels">The remaining labels; never empty.</param>
/// <param name="Metadata">The encoded structured metadata to add to each entry of the stream; may be empty.</param>
internal readonly record struct GuardedStream(LabelSet Labels, byte[] Metadata);

/// <summary>Counts the distinct values of each label of each tenant. Once a label has too many, the configured action
/// applies to it in all streams from then on.</summary>
/// <remarks>Thread-safe. An inlet calls it once for each new label set, never per line, and caches the result until
/// <see cref="Version"/> changes. Counting starts when the node starts or the guard's arguments change.</remarks>
internal sealed class CardinalityGuard(string destination, CardinalityOptions options, CardinalityEvents events)
{
    /// <summary>The most labels that are tracked, across all tenants. Further labels pass unchanged.</summary>
    public const int LabelsMax = 1_000;

    /// <summary>The label for a stream that has lost all others, because a stream needs one. Loki uses the same value
    /// for an unnamed service.</summary>
    private static readonly Label LastResort = new("service_name", "unknown_service");

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Tenant, string Label), LabelValues> _values = [];
    private readonly Dictionary<(string Tenant, string Label), LabelValues> _resentValues = [];
    private IReadOnlySet<string> _routedLabels = new HashSet<string>();
    private int _version;
    private bool _isFull;

    public CardinalityOptions Options => options;

    /// <summary>The labels that routes name. They are counted, but never removed.</summary>
    public IReadOnlySet<string> RoutedLabels
    {
        get => Volatile.Read(ref _routedLabels);
        set => Volatile.Write(ref _routedLabels, value);
    }

    /// <summary>Changes when a label exceeds its limit, which invalidates earlier results of
    /// <see cref="Apply"/>.</summary>
    public int Version => Volatile.Read(ref _version);

    /// <summary>All labels that are counted.</summary>
    public IReadOnlyList<LabelCardinality> Labels
    {
        get
        {
            lock (_gate)
            {
                return [.. _values.Select(known => new LabelCardinality(
                    destination, known.Key.Tenant, known.Key.Label, known.Value.Count, options.ValuesMax,
                    known.Value.IsOver, options.Action))];
            }
        }
    }

    /// <summary>Counts a stream's label values, and applies the action to the labels that are over the limit.</summary>
    /// <param name="labels">The labels with which the stream would leave the node; not empty.</param>
    /// <param name="tenant">The stream's tenant; empty if it has none.</param>
    /// <param name="sets">The node's table of label sets.</param>
    public GuardedStream Apply(LabelSet labels, string tenant, LabelSets sets)
    {
        var over = new List<Label>();
        lock (_gate)
        {
            foreach (var label in labels.Labels)
                if (IsOver(label, tenant)) over.Add(label);
        }

        return Remove(labels, over, options.Action, sets);
    }

    /// <summary>Counts the labels of a dead letter, which can be older than this guard. Dead letters have separate
    /// counts, so that a resend removes no label from new lines.</summary>
    public void CountResent(LabelSet labels, string tenant)
    {
        lock (_gate)
        {
            foreach (var label in labels.Labels)
            {
                var values = _resentValues.GetValueOrDefault((tenant, label.Name));
                if (values is null && _resentValues.Count >= LabelsMax) continue;
                values ??= new LabelValues(options.ValuesMax);
                values.Add(label.Value);
                _resentValues[(tenant, label.Name)] = values;
            }
        }
    }

    /// <summary>Turns labels of a dead letter's stream into structured metadata, whichever action is configured. It
    /// applies to each label that has too many values in new lines or in dead letters.</summary>
    public GuardedStream DemoteResent(LabelSet labels, string tenant, LabelSets sets)
    {
        var over = new List<Label>();
        lock (_gate)
        {
            foreach (var label in labels.Labels)
            {
                var key = (tenant, label.Name);
                var isOverInNew = _values.GetValueOrDefault(key)?.IsOver == true;
                if (isOverInNew || _resentValues.GetValueOrDefault(key)?.IsOver == true) over.Add(label);
            }
        }

        return Remove(labels, over, CardinalityAction.Demote, sets);
    }

    private GuardedStream Remove(LabelSet labels, List<Label> over, CardinalityAction action, LabelSets sets)
    {
        over.RemoveAll(label => RoutedLabels.Contains(label.Name));
        if (over.Count == 0 || action == CardinalityAction.Warn) return new GuardedStream(labels, []);
        var left = labels;
        foreach (var label in over) left = sets.Without(left, label.Name);
        if (left.Count == 0) left = sets.Of([LastResort]);
        return new GuardedStream(left, action != CardinalityAction.Demote ? []
            : [.. over.SelectMany(label => PushRequestWriter.MetadataOf(label.Name, label.Value))]);
    }

    private bool IsOver(Label label, string tenant)
    {
        if (!_values.TryGetValue((tenant, label.Name), out var values))
        {
            if (_values.Count >= LabelsMax)
            {
                if (!_isFull) events.CardinalityUncounted(destination, LabelsMax);
                _isFull = true;
                return false;
            }

            _values[(tenant, label.Name)] = values = new LabelValues(options.ValuesMax);
        }

        if (values.Add(label.Value))
        {
            Volatile.Write(ref _version, _version + 1);
            events.LabelOverBudget(destination, tenant, label.Name, options);
        }

        return values.IsOver;
    }
}
