using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Labels that take a value a request: each value is a stream, which Loki is not made for.</summary>
internal sealed class LabelCardinalityCheck : IConfigurationCheck
{
    private const string Code = "label-cardinality";

    /// <summary>Like <c>containerd://0f3a…</c>: what stands before the identifier takes few values.</summary>
    private const string PodContainer = "__meta_kubernetes_pod_container_id";

    private static readonly string[] SettingActions = ["replace", "lowercase", "uppercase"];

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        var removedSomewhere = RemovedBy(configuration.Bodies);
        foreach (var component in configuration.Components)
        {
            // What rules set goes to some pipeline, which may take it off again.
            var removed = component.Name == "loki.process" ? RemovedBy(component.Body.All) : removedSomewhere;
            var extracted = ExtractedNames.Of(component.Body);
            foreach (var body in component.Body.All) Examine(body, extracted, removed, findings);
        }
    }

    /// <returns>Labels that stages take off again: these make no streams.</returns>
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
        BodyView body, ExtractedNames extracted, HashSet<string> removed, Findings findings)
    {
        switch (body.Name)
        {
            case "stage.labels": ExamineLabels(body, extracted, removed, findings); break;
            case "stage.regex" or "stage.pattern" when body.Value("labels_from_groups") is true:
                ExamineGroups(body, removed, findings);
                break;
            case "rule" when SettingActions.Contains(body.Text("action")):
                ExamineRule(body, removed, findings);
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
            // Anything else may be a label with which lines come.
            var isText = source != label && RiskyLabels.IsText(source);
            var isConstant = isText && !extracted.MayHold(source);
            var reason = FindReason(label, source, removed);
            if (!isConstant && reason is null) continue;

            // A diagnostic masks only the text at its place, which is the label's name.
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
        foreach (var name in names) CheckLabel(name, name, place, removed, findings);
    }

    private static void ExamineRule(BodyView body, HashSet<string> removed, Findings findings)
    {
        var target = body.Text("target_label");
        if (target.StartsWith("__", StringComparison.Ordinal)) return;
        var sources = body.Texts("source_labels");
        if (sources.Count == 0 || !body.Text("replacement").Contains('$', StringComparison.Ordinal)) return;
        if (sources is [PodContainer] && TakesRuntime(body)) return;
        var source = sources.FirstOrDefault(name => RiskyLabels.ReasonFor(name) is not null) ?? target;
        CheckLabel(target, source, body.PlaceOf("target_label"), removed, findings);
    }

    private static bool TakesRuntime(BodyView rule) => rule.Text("replacement") is "$1" or "${1}"
        && rule.Text("regex").Replace("\\", "", StringComparison.Ordinal).Contains("):/", StringComparison.Ordinal);

    private static void CheckLabel(
        string label, string source, SourcePlace place, HashSet<string> removed, Findings findings)
    {
        var reason = FindReason(label, source, removed);
        if (reason is not null) ReportLabel(label, source, reason, place, findings);
    }

    private static string? FindReason(string label, string source, HashSet<string> removed) =>
        removed.Contains(label) ? null : RiskyLabels.ReasonFor(label) ?? RiskyLabels.ReasonFor(source);

    private static void ReportLabel(string label, string source, string reason, SourcePlace place, Findings findings)
    {
        if (source.StartsWith("__", StringComparison.Ordinal)) source = label; // no stage sees the other
        findings.Add(Code, place, $"label \"{label}\" holds {reason}: every new value becomes a new stream",
            $"use stage.structured_metadata {{ values = {{{label} = \"{source}\"}} }}, which queries can also filter "
            + "on, or limit it with cardinality_guard in loki.write",
            $"use structured_metadata: {{{label}: {source}}}, which queries can also filter on");
    }
}
