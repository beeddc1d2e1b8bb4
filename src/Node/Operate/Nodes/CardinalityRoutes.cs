using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Cardinality;

namespace Weir.Node.Operate.Nodes;

internal sealed record CardinalityAnswer(IReadOnlyList<LabelCardinality> Labels);

/// <summary><c>/api/v1/cardinality</c>: the labels that <c>cardinality_guard</c> counts, those with most values
/// first.</summary>
internal sealed class CardinalityRoutes(NodeDelivery delivery) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/cardinality", context =>
        AdminServer.JsonAsync(
            context, new CardinalityAnswer([.. delivery.Cardinality.OrderByDescending(label => label.Values)])))
        .Describe(static () => new(
            "getCardinality", "List the labels that this node's guards track", typeof(CardinalityAnswer)));
}
