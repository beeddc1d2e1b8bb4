using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds label names that Alloy accepts, but for which Loki rejects all lines of the stream.</summary>
internal sealed class LabelNameCheck : IConfigurationCheck
{
    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var component in configuration.Components)
        {
            if (component.Name == "loki.write") ExamineMap(component.Body, "external_labels", findings);
            if (LabelsLines(component, [])) ExamineTargets(component.Body, findings);
            foreach (var body in component.Body.All)
            {
                if (IsLogSource(component)) ExamineMap(body, "labels", findings);
                if (body.Name is "stage.labels" or "stage.static_labels") ExamineMap(body, "values", findings);
                if (body.Name == "rule" && RelabelsLines(component) && IsPlain(body.Text("target_label")))
                    CheckName(body.Text("target_label"), body.PlaceOf("target_label"), findings);
            }
        }
    }

    /// <summary>Whether a component's rules apply to log lines. Those of <c>discovery.relabel</c> can also be for a
    /// scrape, whose label names may be any text.</summary>
    private static bool RelabelsLines(ComponentView component) => component.Name == "loki.relabel"
        || (component.Name == "discovery.relabel" && component.UsedBy.Exists(user =>
            user.Name == "local.file_match" || user.Name.StartsWith("loki.", StringComparison.Ordinal)));

    private static bool IsLogSource(ComponentView component) =>
        component.Name.StartsWith("loki.source.", StringComparison.Ordinal);

    /// <summary>Whether the labels of a component's targets become labels of log lines.</summary>
    private static bool LabelsLines(ComponentView component, HashSet<ComponentView> visited)
    {
        if (!visited.Add(component) || RemovesLabels(component)) return false;
        return IsLogSource(component) || component.UsedBy.Exists(user => LabelsLines(user, visited));
    }

    private static bool RemovesLabels(ComponentView component) =>
        component.Body.Blocks.Any(rule => rule.Name == "rule" && rule.Text("action") is "labeldrop" or "labelkeep");

    private static void ExamineTargets(BodyView body, Findings findings)
    {
        var list = body.AttributeOf("targets") ?? body.AttributeOf("path_targets");
        if (list?.Value is not ArraySyntax targets) return;
        foreach (var field in targets.Elements.OfType<ObjectSyntax>().SelectMany(target => target.Fields))
            CheckName(field.Name, field.NamePlace, findings);
    }

    private static bool IsPlain(string target) => target.Length > 0 && !target.Contains('$', StringComparison.Ordinal);

    private static void ExamineMap(BodyView body, string argument, Findings findings)
    {
        foreach (var (name, _) in body.Map(argument)) CheckName(name, body.PlaceOf(argument, name), findings);
    }

    private static void CheckName(string name, SourcePlace place, Findings findings)
    {
        if (LabelText.IsName(name) || name.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal)) return;
        var allowed = string.Concat(name.Select(character => char.IsAsciiLetterOrDigit(character) ? character : '_'));
        if (!LabelText.IsName(allowed)) allowed = $"_{allowed}";
        findings.Add("label-name", place,
            $"Loki rejects labels named \"{name}\": lines that have it become dead letters",
            $"rename it to {allowed}: use letters, digits and underscores, and do not start with a digit");
    }
}
