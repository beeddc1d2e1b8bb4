using System.Runtime.CompilerServices;
using Weir.Node.Collect.Metrics.Exporters.Blackbox;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Redaction;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Application.Wiring;

/// <summary>Registers the node's components and YAML documents with the redactor and the remedies. The redactor hides
/// the values of anything that is not registered.</summary>
internal static class NodeSchema
{
    private static readonly Lazy<ComponentCatalog> Catalog =
        new(() => ComponentCatalog.Scan(typeof(NodeSchema).Assembly));

    [ModuleInitializer]
    internal static void Register()
    {
        Redactor.Extend(typeof(NodeSchema).Assembly, probeModule: typeof(ProbeModule), tenant: typeof(TenantOptions));
        SettingNames.HasArgument = (component, argument) => Catalog.Value.HasArgument(component, argument);
    }
}
