using System.Text.Json;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Kubernetes.Logs;

/// <summary>A <c>PodLogs</c> custom resource, which selects pods and relabels their logs.</summary>
internal sealed record PodLogsObject : KubernetesObject
{
    /// <summary>The API path of the resource.</summary>
    public const string Path = "apis/monitoring.grafana.com/v1alpha2/podlogs";

    public PodLogsSpec? Spec { get; init; }

    /// <param name="problem">Why the relabel rules are invalid, or "" if they are valid.</param>
    public RelabelRules RulesOf(out string problem)
    {
        var options = new List<RuleOptions>();
        var problems = new OptionProblems();
        foreach (var one in Spec?.Relabelings ?? [])
        {
            var defaults = new RuleOptions();
            if (!Enum.TryParse<RelabelAction>(one.Action ?? "replace", ignoreCase: true, out var action))
                problems.Add("action", $"\"{one.Action}\" is not a relabel action");
            var rule = new RuleOptions
            {
                Action = action,
                Modulus = one.Modulus ?? 0,
                Regex = one.Regex is { Length: > 0 } regex ? regex : defaults.Regex,
                Replacement = one.Replacement ?? defaults.Replacement,
                Separator = one.Separator ?? defaults.Separator,
                SourceLabels = one.SourceLabels ?? [],
                TargetLabel = one.TargetLabel ?? "",
            };
            rule.Validate(problems);
            options.Add(rule);
        }

        problem = problems.Items.Count > 0 ? problems.Items[0].Message : "";
        return problem.Length == 0 ? new RelabelRules(options) : RelabelRules.Empty;
    }
}

/// <param name="PipelineStages">Processing stages. Other versions of the resource put them in <c>pipeline</c>. Weir
/// supports neither field, and ignores a <c>PodLogs</c> object that has stages.</param>
internal sealed record PodLogsSpec(
    LabelSelector? Selector, LabelSelector? NamespaceSelector, IReadOnlyList<PodLogsRule>? Relabelings,
    JsonElement? Pipeline, IReadOnlyList<JsonElement>? PipelineStages)
{
    public bool HasStages => Pipeline is not null || PipelineStages is { Count: > 0 };
}

internal sealed record PodLogsRule(
    IReadOnlyList<string>? SourceLabels, string? Separator, string? TargetLabel, string? Regex, ulong? Modulus,
    string? Replacement, string? Action);
