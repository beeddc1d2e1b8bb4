using System.Security.Cryptography;
using System.Text;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>A compiled rule of a rule file or of the short form.</summary>
internal sealed record AlertRule(string Name, RuleExpression Expression)
{
    /// <summary>The annotation that shows the expression of a rule that has no other annotation.</summary>
    public const string ConditionAnnotation = "condition";

    /// <summary>A unique id. It does not depend on the expression, so a new threshold does not restart the
    /// alerts.</summary>
    public string Id { get; init; } = Name;

    /// <summary>The path of its rule file; "" for the short form.</summary>
    public string File { get; init; } = "";

    public TimeSpan For { get; init; }

    public TimeSpan KeepFiringFor { get; init; }

    public Dictionary<string, AlertTemplate> Labels { get; init; } = [];

    public Dictionary<string, AlertTemplate> Annotations { get; init; } = [];

    /// <summary>Whether the rule announces new kinds of errors as events, instead of raising alerts.</summary>
    public bool IsNew => Expression.Short?.IsNew == true;

    /// <summary>A human-readable description of when the rule fires.</summary>
    public string Condition => Expression.Short is not { } form ? Expression.Text.Trim()
        : form.IsNew ? $"each new kind: {form.Filter}"
        : $"{Amount.Of(form.Count, "line")} in {Amount.Time(form.Window)}"
            + $"{(form.By.Count > 0 ? $" by {string.Join(", ", form.By)}" : "")}: {form.Filter}";

    /// <summary>A hash of the rule's id, expression, durations, counters and annotations. The writers of a fleet
    /// compare it, so it must never change for a given rule.</summary>
    public string Digest => Hash([
        Id, Expression.Text, $"{For} {KeepFiringFor}", .. Expression.Counters.Select(counter => counter.Id),
        .. Annotations.Where(one => one.Key != ConditionAnnotation).Select(one => one.Key + one.Value.Text)]);

    /// <returns>16 hexadecimal digits that are the same on every node.</returns>
    public static string Hash(params IEnumerable<string> parts) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))), 0, 8);
}
