using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Relabeling;

/// <summary>What a rule does with labels that its pattern matches.</summary>
public enum RelabelAction
{
    Replace,
    Keep,
    Drop,
    [Spelling("keepequal")] KeepEqual,
    [Spelling("dropequal")] DropEqual,
    [Spelling("hashmod")] HashMod,
    [Spelling("labelmap")] LabelMap,
    [Spelling("labeldrop")] LabelDrop,
    [Spelling("labelkeep")] LabelKeep,
    Lowercase,
    Uppercase,
}

/// <summary><c>rule</c> is one step of relabelling, as in Prometheus.</summary>
public sealed record RuleOptions : IValidated
{
    private const string RegexDefault = "(.*)";
    private const string ReplacementDefault = "$1";
    private const string SeparatorDefault = ";";

    // Matches a label name of letters, digits and underscores that may refer to groups as ${1} or $name.
    private static readonly GoRegex TemplateOfName =
        GoRegex.Compile("^(?:(?:[a-zA-Z_]|\\$(?:\\{\\w+\\}|\\w+))+\\w*)+$");

    /// <summary>What the rule does.</summary>
    [Argument("action")]
    public RelabelAction Action { get; init; } = RelabelAction.Replace;

    /// <summary>Divisor for <c>hashmod</c>.</summary>
    [Argument("modulus")]
    public ulong Modulus { get; init; }

    /// <summary>Regular expression in Go's syntax. It has to match the whole value.</summary>
    [Argument("regex")]
    public string Regex { get; init; } = RegexDefault;

    /// <summary>New value. It can refer to groups of the expression.</summary>
    [Argument("replacement")]
    public string Replacement { get; init; } = ReplacementDefault;

    /// <summary>Text between the values of several source labels.</summary>
    [Argument("separator")]
    public string Separator { get; init; } = SeparatorDefault;

    /// <summary>Labels whose values are joined and compared with the expression. A missing label is empty.</summary>
    [Argument("source_labels")]
    public IReadOnlyList<string> SourceLabels { get; init; } = [];

    /// <summary>Label that gets the new value. With <c>replace</c> it can refer to groups of the expression.</summary>
    [Argument("target_label")]
    public string TargetLabel { get; init; } = "";

    private string ActionName => Action.ToString().ToLowerInvariant();

    private bool NeedsTarget => Action is RelabelAction.Replace or RelabelAction.KeepEqual or RelabelAction.DropEqual
        or RelabelAction.HashMod or RelabelAction.Lowercase or RelabelAction.Uppercase;

    public void Validate(OptionProblems problems)
    {
        if (!GoRegex.TryCompileAnchored(Regex, out _, out var error)) problems.Add("regex", error);
        if (Action == RelabelAction.HashMod && Modulus == 0)
            problems.Add("modulus", "hashmod requires a modulus above 0", "set modulus to the number of shards");
        if (NeedsTarget) CheckTarget(problems);
        if (Action == RelabelAction.LabelMap && Replacement.Length == 0)
            problems.Add("replacement", "is empty", "specify the new label name, such as $1");
        else if (Action == RelabelAction.LabelMap && !TemplateOfName.IsMatch(Replacement))
            problems.Warn("replacement", $"\"{Replacement}\" is not a valid label name");
        CheckUnused(problems);
    }

    /// <summary>Whether two rules have the same arguments.</summary>
    public bool Equals(RuleOptions? other) =>
        other is not null && Action == other.Action && Modulus == other.Modulus && Regex == other.Regex
        && Replacement == other.Replacement && Separator == other.Separator && TargetLabel == other.TargetLabel
        && SourceLabels.SequenceEqual(other.SourceLabels, StringComparer.Ordinal);

    public override int GetHashCode() =>
        StringComparer.Ordinal.GetHashCode(TargetLabel) ^ StringComparer.Ordinal.GetHashCode(Regex);

    internal static bool IsTemplate(string text) => text.Contains('$', StringComparison.Ordinal);

    private void CheckTarget(OptionProblems problems)
    {
        if (TargetLabel.Length == 0)
        {
            problems.AddToBlock($"{ActionName} requires a target_label", "specify the label that the rule applies to");
            return;
        }

        // Only warn about an invalid name: Alloy rejects it, but Promtail accepts any text.
        if (Action == RelabelAction.Replace && IsTemplate(TargetLabel) && !TemplateOfName.IsMatch(TargetLabel))
            problems.Warn("target_label", $"\"{TargetLabel}\" is not a valid label name",
                "use letters, digits, underscores and groups such as ${1}, and do not start with a digit");
    }

    /// <summary>Rejects arguments that the action would silently ignore, as Prometheus does.</summary>
    private void CheckUnused(OptionProblems problems)
    {
        var isOnLabelNames = Action is RelabelAction.LabelDrop or RelabelAction.LabelKeep;
        var isComparison = Action is RelabelAction.KeepEqual or RelabelAction.DropEqual;
        var isCase = Action is RelabelAction.Lowercase or RelabelAction.Uppercase;
        if ((isOnLabelNames || isComparison || isCase) && Replacement != ReplacementDefault)
            problems.Add("replacement", $"{ActionName} takes no replacement");
        if ((isOnLabelNames || isComparison) && Modulus != 0) problems.Add("modulus", $"{ActionName} takes no modulus");
        if ((isOnLabelNames || isComparison) && Separator != SeparatorDefault)
            problems.Add("separator", $"{ActionName} takes no separator");
        if (isComparison && Regex != RegexDefault)
            problems.Add("regex", $"{ActionName} takes no regex");
        if (isOnLabelNames && SourceLabels.Count > 0)
            problems.Add("source_labels", $"{ActionName} takes only a regex");
        if (isOnLabelNames && TargetLabel.Length > 0) problems.Add("target_label", $"{ActionName} takes only a regex");
    }
}
