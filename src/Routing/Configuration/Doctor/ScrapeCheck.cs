using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds scrape targets whose <c>__address__</c> is missing or is a URL.</summary>
internal sealed class ScrapeCheck : IConfigurationCheck
{
    private const string Address = "__address__";

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var component in configuration.Named("prometheus.scrape")) ExamineTargets(component.Body, findings);
    }

    private static void ExamineTargets(BodyView body, Findings findings)
    {
        if (body.AttributeOf("targets")?.Value is not ArraySyntax targets) return;
        foreach (var target in targets.Elements.OfType<ObjectSyntax>())
        {
            if (target.Fields.FirstOrDefault(field => field.Name == Address) is not { } address)
            {
                findings.Add("scrape-target", target.Place, $"a target without {Address} is not scraped",
                    $"add {Address} = \"HOST:PORT\"");
            }
            else if (address.Value is LiteralSyntax { Value: StringValue { Text: var text } } && text.Contains('/'))
            {
                findings.Add("scrape-target", address.Value.Place, "an address is a host and a port, not a URL",
                    "put the scheme in scheme or __scheme__, and the path in metrics_path or __metrics_path__");
            }
        }
    }
}
