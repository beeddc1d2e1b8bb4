using System.Runtime.CompilerServices;
using Weir.Node.Metrics.Exporters.Blackbox;
using Weir.Routing.Configuration.Redaction;
using Weir.Routing.Delivery.Destinations;

namespace Weir.Node.Wiring;

/// <summary>Tells the redactor about the node's components and YAML documents. It hides the values of all others.
/// </summary>
internal static class NodeSchema
{
    [ModuleInitializer]
    internal static void Register() => Redactor.Extend(
        typeof(NodeSchema).Assembly, probeModule: typeof(ProbeModule), tenant: typeof(TenantOptions));
}
