using Weir.Routing.Expressions.Templates;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds templates with a call that fails for every line that reaches it.</summary>
internal sealed class TemplateFaultCheck : IConfigurationCheck
{
    private static readonly Dictionary<string, string> Arguments = new(StringComparer.Ordinal)
    {
        ["stage.template"] = "template",
        ["stage.replace"] = "replace",
    };

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var body in configuration.Bodies)
        {
            if (!Arguments.TryGetValue(body.Name, out var argument)) continue;
            if (!GoTemplate.TryCompile(body.Text(argument), out var template, out _)) continue;
            foreach (var fault in template.Faults)
            {
                findings.Add("template-fails", body.PlaceOf(argument),
                    $"the template fails for every line that gets here: {fault}",
                    "correct the call; until then, the value stays unchanged");
            }
        }
    }
}
