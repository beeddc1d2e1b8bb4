using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>Predicts the labels of a rule's alerts, to find the receivers that can get them.</summary>
internal static class RuleLabels
{
    /// <summary>The labels of a new error. The value of <c>ErrorKind</c> is the id that <c>weir errors</c>
    /// shows.</summary>
    public const string Service = "service", ErrorKind = ErrorKindId.Field;

    /// <summary>The label with the Compose project or namespace of a new error, which is set if another project or
    /// namespace has had the error first. It is not called <c>namespace</c>, because existing routes and silences with
    /// that label would begin to match.</summary>
    public const string Scope = "scope";

    /// <returns>The value that the label has on every alert of the rule: "" if it is missing, and null if it depends on
    /// the lines.</returns>
    public static string? Predict(AlertRule rule, string name)
    {
        if (name == "alertname") return rule.Name;
        if (name is "overflow" or "exported_tenant") return null;
        if (rule.IsNew && name is Service or ErrorKind) return null;
        if (rule.Labels.TryGetValue(name, out var template)) return template.IsLiteral ? template.Text : null;
        if (rule.IsNew && name == Scope) return null;
        if (rule.Expression.Short is { } form) return form.By.Contains(name) ? null : "";

        // Lines can have any label, but a rule that expects a severity label from its lines mentions it in the
        // expression.
        var text = rule.Expression.Text;
        var mayBeOnLines = name != "severity" || text.Contains(name, StringComparison.Ordinal);
        return MayKeep(LogQlParser.Parse(text), name, mayBeOnLines) ? null : "";
    }

    private static bool MayKeep(LogQlQuery query, string name, bool mayBeOnLines) => query switch
    {
        RangeQuery { Function: "absent_over_time" } range =>
            range.Lines.Selector.Matchers.Any(matcher => matcher.Name == name && matcher.Kind == MatchKind.Equal),
        RangeQuery range => mayBeOnLines && (range.By is null || range.By.Contains(name) != range.IsWithout),
        AggregateQuery { Function: "topk" or "bottomk" or "sort" or "sort_desc" } selection =>
            MayKeep(selection.Inner, name, mayBeOnLines),
        AggregateQuery aggregate => (aggregate.By?.Contains(name) ?? false) != aggregate.IsWithout
            && MayKeep(aggregate.Inner, name, mayBeOnLines),
        LabelReplaceQuery replace => replace.Target == name || MayKeep(replace.Inner, name, mayBeOnLines),
        BinaryQuery binary => MayKeep(binary.Left, name, mayBeOnLines) || MayKeep(binary.Right, name, mayBeOnLines),
        _ => false,
    };
}
