using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Delivery.Series;
using Weir.Routing.Delivery.Tailing;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Delivery.Builders;

/// <summary>The services that all parts of the delivery path share.</summary>
internal sealed record DeliveryContext(Committer Committer, NodeEvents Events, TimeProvider Time)
    : PushingContext(new Supervisor("delivery", "delivery", Events, Time), Events, Time)
{
    /// <summary>Lets the committer pause the sources and make the builders seal their fragments.</summary>
    public SealBarrier Barrier { get; } = new();

    public CardinalityEvents CardinalityEvents { get; } = new(Events);

    /// <summary>The route to the writers or the broker of a fleet; null on a standalone node.</summary>
    public FragmentRoute? Cluster { get; init; }

    /// <summary>The live tails that follow the lines of this node.</summary>
    public LineTaps Taps { get; } = new(Time);

    public SeriesTaps SeriesTaps { get; } = new();
}
