using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Cluster.Writers;

/// <summary>What the slots of a writer share.</summary>
internal sealed record IntakeContext(NodeEvents Events, TimeProvider Time, Random Random, RefusalEvents Refused)
    : PushingContext(new Supervisor("writer", "writer", Events, Time), Events, Time)
{
    public WriterBudget Budget { get; init; } = new(WriterLimits.BudgetBytes);

    public OfferPace Pace { get; } = new(Time);

    /// <summary>A random id that distinguishes this run of the writer from all others.</summary>
    public ulong Incarnation { get; } = (ulong)Random.NextInt64() | 1;
}
