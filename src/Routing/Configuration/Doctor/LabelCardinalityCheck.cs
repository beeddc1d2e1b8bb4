using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds high-cardinality labels, such as a request id. Each value creates a stream, which Loki is not
/// designed for.</summary>
internal sealed class LabelCardinalityCheck : IConfigurationCheck
{
    private const string Code = "label-cardinality";
    private const string DiscoveryRelabel = "discovery.relabel";

    /// <summary>A label with values like <c>containerd://0f3a…</c>. Rules that take only the part before <c>://</c> are
    /// harmless.</summary>
    private const string PodContainer = "__meta_kubernetes_pod_container_id";

    private static readonly string[] SettingActions = ["replace", "lowercase", "uppercase"];

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        var removedSomewhere = RemovedBy(configuration.Bodies);
        foreach (var component in configuration.Components)
        {
            // A label that a stage removes again creates no streams. For a loki.process, only its own stages count. For
            // other components, all stages count, because a label that their rules set can reach any pipeline.
            var removed = component.Name == "loki.process" ? RemovedBy(component.Body.All) : removedSomewhere;
            var extracted = ExtractedNames.Of(component.Body);
            foreach (var body in component.Body.All) Examine(component, body, extracted, removed, findings);
        }
    }

    /// <summary>Whether the labels that the component's rules set end up only on samples, and not on lines.</summary>
    private static bool LabelsOnlySamples(ComponentView component)
    {
        List<ComponentView> reached = [component];
        for (var i = 0; i < reached.Count; i++)
            if (reached[i].Name == DiscoveryRelabel) reached.AddRange([.. reached[i].UsedBy.Except(reached)]);
        var users = reached.FindAll(user => user.Name != DiscoveryRelabel);
        return users.Count > 0
            && users.TrueForAll(user => user.Name.StartsWith("prometheus.", StringComparison.Ordinal));
    }

    /// <returns>The labels that stages remove again, and that therefore create no streams.</returns>
    private static HashSet<string> RemovedBy(IEnumerable<BodyView> bodies)
    {
        var removed = new HashSet<string>(StringComparer.Ordinal);
        foreach (var body in bodies)
        {
            if (body.Name == "stage.label_drop") removed.UnionWith(body.Texts("values"));
            if (body.Name != "stage.structured_metadata") continue;
            removed.UnionWith(body.Map("values").Select(one => string.IsNullOrEmpty(one.Text) ? one.Name : one.Text));
        }

        return removed;
    }

    private static void Examine(
        ComponentView component, BodyView body, ExtractedNames extracted, HashSet<string> removed, Findings findings)
    {
        switch (body.Name)
        {
            case "stage.labels": ExamineLabels(body, extracted, removed, findings); break;
            case "stage.regex" or "stage.pattern" when body.Value("labels_from_groups") is true:
                ExamineGroups(body, removed, findings);
                break;
            case "rule" when SettingActions.Contains(body.Text("action")):
                ExamineRule(component, body, removed, findings);
                break;
        }
    }

    private static void ExamineLabels(
        BodyView body, ExtractedNames extracted, HashSet<string> removed, Findings findings)
    {
        foreach (var (label, given) in body.Map("values"))
        {
            var source = string.IsNullOrEmpty(given) ? label : given;
            var place = body.PlaceOf("values", label);
            // In values = {level = "error"}, the author probably meant the constant "error", but stage.labels reads it
            // as the name of an extracted value. Assume this mistake only for a severity or a word such as "message",
            // because any other name may be a label that the lines already have.
            var isText = source != label && RiskyLabels.IsText(source);
            var isConstant = isText && !extracted.MayHold(source);
            var reason = FindReason(label, source, removed);
            if (!isConstant && reason is null) continue;

            // The finding quotes the source, so mask it here if it is secret. A diagnostic only masks text at its own
            // location, which is the label's name and not its value.
            if (source != label && body.IsHidden("values", label)) source = DisplayUrl.Mask;
            if (!isConstant) ReportLabel(label, source, reason!, place, findings);
            else
            {
                findings.Add("label-not-extracted", place,
                    $"label \"{label}\" takes its value from \"{source}\", which no stage here extracts",
                    $"for a constant value, use stage.static_labels {{ values = {{{label} = \"{source}\"}} }}; "
                    + "otherwise extract it in an earlier stage",
                    $"for a constant value, use static_labels: {{{label}: {source}}}; "
                    + "otherwise extract it in an earlier stage");
            }
        }
    }

    private static void ExamineGroups(BodyView body, HashSet<string> removed, Findings findings)
    {
        var names = body.Name == "stage.regex"
            ? GoRegex.TryCompile(body.Text("expression"), out var regex, out _) ? regex.GroupNames : []
            : ExtractedNames.GroupsOf(body.Text("pattern"));
        var place = body.PlaceOf(body.Name == "stage.regex" ? "expression" : "pattern");
        foreach (var name in names)
            if (FindReason(name, name, removed) is { } reason) ReportLabel(name, name, reason, place, findings);
    }

    private static void ExamineRule(ComponentView component, BodyView body, HashSet<string> removed, Findings findings)
    {
        var target = body.Text("target_label");
        if (target.StartsWith("__", StringComparison.Ordinal)) return;
        var sources = body.Texts("source_labels");
        if (sources.Count == 0 || !body.Text("replacement").Contains('$', StringComparison.Ordinal)) return;
        if (sources is [PodContainer] && TakesRuntime(body)) return;
        var source = sources.FirstOrDefault(name => RiskyLabels.ReasonFor(name) is not null) ?? target;
        var reason = RiskyLabels.ReasonFor(target) ?? RiskyLabels.ReasonFor(source);
        if (reason is null || removed.Contains(target)) return;
        var place = body.PlaceOf("target_label");
        if (LabelsOnlySamples(component)) ReportSeriesLabel(target, reason, place, findings);
        else ReportLabel(target, source, reason, place, findings);
    }

    private static bool TakesRuntime(BodyView rule) => rule.Text("replacement") is "$1" or "${1}"
        && rule.Text("regex").Replace("\\", "", StringComparison.Ordinal).Contains("):/", StringComparison.Ordinal);

    private static string? FindReason(string label, string source, HashSet<string> removed) =>
        removed.Contains(label) ? null : RiskyLabels.ReasonFor(label) ?? RiskyLabels.ReasonForField(source);

    private static void ReportSeriesLabel(string label, string reason, SourcePlace place, Findings findings) =>
        findings.Add(Code, place, $"label \"{label}\" holds {reason}: every new value becomes a new series",
            "remove the rule if queries do not need the label, or limit the series with series_guard in "
            + "prometheus.remote_write");

    private static void ReportLabel(string label, string source, string reason, SourcePlace place, Findings findings)
    {
        if (source.StartsWith("__", StringComparison.Ordinal)) source = label; // stages cannot see __ labels
        findings.Add(Code, place, $"label \"{label}\" holds {reason}: every new value becomes a new stream",
            $"use stage.structured_metadata {{ values = {{{label} = \"{source}\"}} }}, which queries can also filter "
            + "on, or limit it with cardinality_guard in loki.write",
            $"use structured_metadata: {{{label}: {source}}}, which queries can also filter on");
    }
}
