using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds rules that remove the metric name. No endpoint stores a series without a name.</summary>
internal sealed class NamelessSeriesCheck : IConfigurationCheck
{
    private const string Code = "drops-name";

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        var rules = configuration.Named("prometheus.relabel").SelectMany(relabel => Named(relabel, "rule"))
            .Concat(configuration.Named("prometheus.remote_write").SelectMany(PushPathCheck.EndpointsOf)
                .SelectMany(endpoint => endpoint.Blocks.Where(block => block.Name == "write_relabel_config")));
        foreach (var rule in rules)
        {
            if (!TakesName(rule)) continue;
            findings.Add(Code, rule.PlaceOf(rule.Gives("regex") ? "regex" : "target_label"),
                $"this rule removes {SeriesLabels.Name}, the metric's name, from all samples: endpoints reject them",
                rule.Text("action") == "labelkeep"
                    ? $"keep it: regex = \"{SeriesLabels.Name}|{rule.Text("regex")}\""
                    : "change the regex so that it does not match this label");
        }
    }

    private static IEnumerable<BodyView> Named(ComponentView component, string block) =>
        component.Body.Blocks.Where(body => body.Name == block);

    private static bool TakesName(BodyView rule)
    {
        if (rule.Text("action") == "replace")
            return rule.Text("target_label") == SeriesLabels.Name && rule.Text("replacement").Length == 0;
        if (rule.Text("action") is not ("labeldrop" or "labelkeep")
            || !GoRegex.TryCompileAnchored(rule.Text("regex"), out var regex, out _)) return false;
        return regex.IsMatch(SeriesLabels.Name) == (rule.Text("action") == "labeldrop");
    }
}
