using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Endpoints that let Weir push and not read: what may be stored already is sent again without a
/// check.</summary>
internal sealed class LookupProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) => facts.Lanes
        // One that refuses pushes too has a worse problem.
        .Where(lane => lane.LookupsOffForSeconds > 0 && lane.KnownState != LaneState.Misconfigured)
        .DistinctBy(lane => (lane.Destination, lane.Endpoint))
        .Select(lane => Problem.Create(
            EndpointFaults.QueriesRejected.Create(lane.Id).With(Fault.Promtail, facts.HasPromtailClient(lane)),
            facts.Names.Of(lane.Node), $"{lane.Destination} → {lane.Endpoint.Split('#')[0]}",
            $"lanes/{lane.Id}", null));

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        $"{Amount.Of(found.Count, "endpoint rejects", "endpoints reject")} queries";
}
