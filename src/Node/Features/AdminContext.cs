using Weir.Node.Platform.Http.Server;
using Weir.Node.Platform.Logging;
using Weir.Routing.Delivery;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Features;

/// <summary>What a node gives to the routes that answer for it.</summary>
/// <param name="Host">The tree of all that runs.</param>
/// <param name="Running">Components, and what is shown beside them.</param>
/// <param name="All">The same, with the blocks that are left out.</param>
/// <param name="Unready">Why the node is not ready; "" when it is.</param>
/// <param name="ReloadAsync">Reads the configuration again, and gives its errors.</param>
internal sealed record AdminContext(
    ProcessLog Log, MetricRegistry Metrics, TimeProvider Time, NodeDelivery Delivery, Supervisor Host,
    Func<IReadOnlyList<ComponentState>> Running, Func<IReadOnlyList<ComponentState>> All, Func<string> Unready,
    Func<CancellationToken, Task<IReadOnlyList<string>>> ReloadAsync)
{
    public ProbeWords ProbeWords { get; init; } = ProbeWords.None;
}
