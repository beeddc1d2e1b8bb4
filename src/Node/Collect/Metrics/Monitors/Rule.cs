using Weir.Routing.Pipeline.Discovery;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>Builds the relabeling rules of jobs.</summary>
internal static class Rule
{
    public const string Meta = "__meta_kubernetes_";
    public const string Address = "__address__";

    /// <summary>Maximum number of relabeling rules in one list. Each rule costs time for every target or
    /// series.</summary>
    private const int RulesMax = 1000;

    public static RuleOptions Set(string label, string value) => new() { TargetLabel = label, Replacement = value };

    public static RuleOptions Copy(string from, string to) => new() { SourceLabels = [from], TargetLabel = to };

    /// <summary>Creates a rule that copies a Kubernetes object's label, if the object has it.</summary>
    /// <param name="kind">The object's kind in label names, such as "pod" in <c>pod_label_app</c>.</param>
    /// <param name="to">The target label. If null, the label keeps its name.</param>
    public static RuleOptions CopyLabel(string kind, string name, string? to = null) =>
        Copy($"{Meta}{kind}_label_{ForeignNames.Sanitise(name)}", to ?? ForeignNames.Sanitise(name))
            with { Regex = "(.+)" };

    public static RuleOptions Keep(string label, string regex) =>
        new() { Action = RelabelAction.Keep, SourceLabels = [label], Regex = regex };

    /// <summary>The rules of a list such as <c>relabelings</c>.</summary>
    public static IReadOnlyList<RuleOptions> Read(SpecField list) =>
    [
        .. list.Items(RulesMax).Select(one => one.Checked(WithDefaults(new RuleOptions
        {
            Action = ActionOf(one["action"]),
            Modulus = one["modulus"].Number,
            Regex = one["regex"].TextOr("(.*)"),
            Replacement = one["replacement"].Text,
            Separator = one["separator"].Text,
            SourceLabels = one["sourceLabels"].Texts(),
            TargetLabel = one["targetLabel"].Text,
        }))),
    ];

    /// <summary>Replaces an empty replacement or separator with its default, as Alloy does in these
    /// components.</summary>
    public static RuleOptions WithDefaults(RuleOptions rule) => rule with
    {
        Replacement = rule.Replacement.Length > 0 ? rule.Replacement : "$1",
        Separator = rule.Separator.Length > 0 ? rule.Separator : ";",
    };

    private static RelabelAction ActionOf(SpecField action)
    {
        foreach (var known in Enum.GetValues<RelabelAction>())
            if (known.ToString().Equals(action.TextOr("replace"), StringComparison.OrdinalIgnoreCase)) return known;
        throw action.Wrong($"\"{action.Text}\" is not a relabel action");
    }
}
