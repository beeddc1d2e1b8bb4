using System.Text.Json;
using Weir.Node.Kubernetes.Api;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Kubernetes.Logs;

/// <summary>An object of the kind <c>PodLogs</c>: whose logs are wanted, and with which labels.</summary>
internal sealed record PodLogsObject : KubernetesObject
{
    /// <summary>The resource, behind <c>apis/</c>.</summary>
    public const string Path = "apis/monitoring.grafana.com/v1alpha2/podlogs";

    public PodLogsSpec? Spec { get; init; }

    /// <param name="problem">Why its rules cannot be used; "" otherwise.</param>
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

/// <param name="PipelineStages">Stages, as <c>pipeline</c> has them in other versions of the resource.</param>
internal sealed record PodLogsSpec(
    LabelSelector? Selector, LabelSelector? NamespaceSelector, IReadOnlyList<PodLogsRule>? Relabelings,
    JsonElement? Pipeline, IReadOnlyList<JsonElement>? PipelineStages)
{
    public bool HasStages => Pipeline is not null || PipelineStages is { Count: > 0 };
}

internal sealed record PodLogsRule(
    IReadOnlyList<string>? SourceLabels, string? Separator, string? TargetLabel, string? Regex, ulong? Modulus,
    string? Replacement, string? Action);
