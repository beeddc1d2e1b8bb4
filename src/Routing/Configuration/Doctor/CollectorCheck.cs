using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds requested collectors of <c>prometheus.exporter.unix</c> that Weir does not have.</summary>
internal sealed class CollectorCheck(IHostInspection host) : IConfigurationCheck
{
    private static readonly string[] Lists = ["enable_collectors", "set_collectors"];

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var exporter in configuration.Named("prometheus.exporter.unix"))
        {
            foreach (var list in Lists)
            {
                var missing = exporter.Body.Texts(list).Where(name => name.Length > 0 && !host.HasCollector(name));
                foreach (var name in missing)
                {
                    findings.Add("unknown-collector", exporter.Body.PlaceOf(list),
                        $"the collector \"{name}\" is not supported, so its metrics are missing",
                        "remove it from the list; docs/reference/exporters.md lists the supported collectors");
                }
            }
        }
    }
}
