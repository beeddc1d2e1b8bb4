using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Delivery;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Features;

/// <summary>The services that a node provides to the admin routes that report on this node alone.</summary>
/// <param name="Host">The root of the node's supervision tree.</param>
/// <param name="Running">Lists the running components, and the entries for node-level problems that are shown beside
/// them.</param>
/// <param name="All">Like <paramref name="Running"/>, but also lists the skipped blocks.</param>
/// <param name="Unready">Why the node is not ready; "" when it is.</param>
/// <param name="ReloadAsync">Reads the configuration again, and gives its errors.</param>
internal sealed record AdminContext(
    ProcessLog Log, MetricRegistry Metrics, TimeProvider Time, NodeDelivery Delivery, Supervisor Host,
    Func<IReadOnlyList<ComponentState>> Running, Func<IReadOnlyList<ComponentState>> All, Func<string> Unready,
    Func<CancellationToken, Task<IReadOnlyList<string>>> ReloadAsync)
{
    public ProbeWords ProbeWords { get; init; } = ProbeWords.None;
}
