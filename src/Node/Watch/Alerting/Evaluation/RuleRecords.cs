using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Converts a rule to a record of its source texts, and compiles a rule from such a record.</summary>
internal static class RuleRecords
{
    public static RuleRecord Write(AlertRule rule, string fileOptions)
    {
        var (scope, shortForm) = (rule.Expression.Scope, rule.Expression.Short);
        return new RuleRecord
        {
            Name = rule.Name, File = rule.File, FileOptions = fileOptions,
            Text = shortForm?.Filter ?? rule.Expression.Text,
            WindowMs = (long)(shortForm?.Window.TotalMilliseconds ?? 0), Count = shortForm?.Count ?? 0,
            By = { shortForm?.By ?? [] }, IsNew = rule.IsNew,
            Tenants = { scope.Tenants }, Destination = scope.Destination, KeepsExample = scope.KeepsExample,
            ForMs = (long)rule.For.TotalMilliseconds, KeepFiringForMs = (long)rule.KeepFiringFor.TotalMilliseconds,
            Labels = { rule.Labels.ToDictionary(one => one.Key, one => one.Value.Text) },
            Annotations = { rule.Annotations.ToDictionary(one => one.Key, one => one.Value.Text) },
        };
    }

    /// <returns>Null if this release cannot parse the rule.</returns>
    public static AlertRule? Read(string id, RuleRecord record)
    {
        var scope = new RuleScope([.. record.Tenants], record.Destination, record.KeepsExample);
        var isShort = record.WindowMs > 0;
        try
        {
            var window = TimeSpan.FromMilliseconds(record.WindowMs);
            var form = record.IsNew ? ShortForm.CreateNew(record.Text)
                : new ShortForm(record.Text, record.Count, window, [.. record.By]);
            var expression = isShort ? new RuleExpression(form, scope) : new RuleExpression(record.Text, scope);
            return new AlertRule(record.Name, expression)
            {
                Id = id, File = record.File, For = TimeSpan.FromMilliseconds(record.ForMs),
                KeepFiringFor = TimeSpan.FromMilliseconds(record.KeepFiringForMs),
                Labels = record.Labels.ToDictionary(one => one.Key, one => Compile(one.Value, isShort)),
                Annotations = record.Annotations.ToDictionary(
                    one => one.Key, one => Compile(one.Value, isShort && one.Key == "filter")),
            };
        }
        catch (LogQlException)
        {
            return null;
        }
    }

    private static AlertTemplate Compile(string text, bool isLiteral) =>
        (isLiteral ? null : AlertTemplate.Compile(text, out _)) ?? AlertTemplate.CreateLiteral(text);
}
