using Weir.Node.Collect.Kubernetes.Events;
using Weir.Node.Collect.Sources.Journal;
using Weir.Node.Collect.Sources.Syslog;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Application.Checking.Planning;

/// <summary>The <c>labels</c> and <c>relabel_rules</c> of a source without targets, such as a journal.</summary>
/// <remarks>Hidden fields (labels that begin with <c>__</c>) are discarded before a line is sampled, and can be
/// recovered only if a running rule copies them to a label. A prediction therefore requires that the rules which read
/// other hidden fields are unchanged.</remarks>
internal sealed class SourceLabeling
{
    private const string Job = "job";

    private readonly string _id;
    private readonly Dictionary<string, string> _constants;
    private readonly IReadOnlyList<RuleOptions> _rules;
    private RelabelRules? _evaluable;

    private SourceLabeling(ComponentState source, object labelled)
    {
        _id = source.Id;
        _constants = SourceArguments.Find<IReadOnlyDictionary<string, string>>(labelled, "labels")?.ToDictionary()
            ?? [];
        if (source.Options is JournalSourceOptions) _constants.TryAdd(Job, _id);
        if (source.Options is EventSourceOptions events) _constants[Job] = events.JobName;
        _rules = SourceArguments.Find<RelabelRules>(source.Options!, "relabel_rules")?.Options ?? [];
    }

    /// <summary>The rules that copy a hidden field to a label that no other rule writes.</summary>
    private List<RuleOptions> Copies => field ??=
    [
        .. _rules.Where(rule => rule.SourceLabels is [var name] && IsHidden(name) && !IsHidden(rule.TargetLabel)
            && rule.Equals(new RuleOptions { SourceLabels = rule.SourceLabels, TargetLabel = rule.TargetLabel })
            && _rules.Count(other => other.TargetLabel == rule.TargetLabel) == 1),
    ];

    /// <summary>Creates a function from a line's current labels to its labels in the candidate. The function returns
    /// an empty set for a dropped line, and null if the labels cannot be predicted.</summary>
    public static Func<LabelSet, LabelSet?> Compare(ComponentState before, ComponentState after, LabelSets sets)
    {
        var pairs = (before.Options, after.Options) is (SyslogSourceOptions old, SyslogSourceOptions next)
            ? old.Listeners.Select(listener => Pair(listener, next.Listeners.FirstOrDefault(
                one => one.Address == listener.Address && one.Protocol == listener.Protocol))).ToList()
            : [Pair(before.Options!, after.Options)];
        if (before.Id == after.Id && pairs.TrueForAll(pair => pair.Old.IsSameAs(pair.Next))) return labels => labels;
        // A line does not name its syslog listener, so all listeners that could have labelled it must agree.
        return labels => pairs.Where(pair => labels.Equals(pair.Old.Predict(labels, pair.Old, sets)))
            .Select(pair => pair.Next is null ? null : pair.Old.Predict(labels, pair.Next, sets))
            .Distinct().ToList() is [var only] ? only : null;

        (SourceLabeling Old, SourceLabeling? Next) Pair(object first, object? second) =>
            (new(before, first), second is null ? null : new(after, second));
    }

    /// <summary>Whether the candidate removes or changes a relabel rule of the source that can drop lines or labels,
    /// such as <c>drop</c> or <c>labeldrop</c>. Those rules run before lines are sampled, so the sample lacks the data
    /// that the candidate would keep.</summary>
    public static bool RemovesFilter(ComponentState before, ComponentState after) =>
        new SourceLabeling(before, before.Options!)._rules.Except(new SourceLabeling(after, after.Options!)._rules)
            .Any(rule => !IsAssignment(rule));

    private static bool IsHidden(string name) => name.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal);

    private static bool IsAssignment(RuleOptions rule) => rule.Action
        is RelabelAction.Replace or RelabelAction.HashMod or RelabelAction.Lowercase or RelabelAction.Uppercase;

    private bool IsSameAs(SourceLabeling? other) => other is not null
        && _rules.SequenceEqual(other._rules) && OptionEquality.AreEqual(_constants, other._constants);

    private bool IsOpaque(RuleOptions rule) => rule.Action == RelabelAction.LabelMap
        || rule.SourceLabels.Any(name => IsHidden(name) && !Copies.Exists(copy => copy.SourceLabels[0] == name));

    /// <summary>Predicts a line's labels under <paramref name="other"/> by undoing this labeling and applying that one.
    /// Returns null if that is impossible.</summary>
    private LabelSet? Predict(LabelSet observed, SourceLabeling other, LabelSets sets)
    {
        if (!_rules.Where(IsOpaque).SequenceEqual(other._rules.Where(IsOpaque))) return null;
        var labels = observed.Labels.ToArray().ToDictionary(label => label.Name, label => label.Value);
        foreach (var copy in Copies) labels[copy.SourceLabels[0]] = labels.GetValueOrDefault(copy.TargetLabel, "");
        foreach (var rule in _rules.Where(rule => IsAssignment(rule) && !IsOpaque(rule)))
            labels.Remove(rule.TargetLabel);
        foreach (var name in _constants.Keys) labels.Remove(name);
        if (labels.GetValueOrDefault(Job) == _id) labels.Remove(Job);

        foreach (var (name, value) in other._constants) labels[name] = value;
        other._evaluable ??= new RelabelRules(other._rules.Where(rule => !IsOpaque(rule)));
        if (other._evaluable.Apply(labels) is not { } kept) return sets.Empty;
        var visible = sets.Of(kept.Where(label => !IsHidden(label.Key)));
        if (visible.Count == 0) visible = sets.With(visible, Job, other._id);
        return sets.Of([.. visible.Labels, .. observed.Labels.ToArray().Where(label => IsHidden(label.Name))]);
    }
}
