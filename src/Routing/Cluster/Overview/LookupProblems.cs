using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Finds endpoints that accept Weir's pushes but deny its queries. Data that may be stored already is then
/// resent without a check.</summary>
internal sealed class LookupProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) => facts.Lanes
        // An endpoint that rejects pushes too is reported with that worse problem.
        .Where(lane => lane.LookupsOffForSeconds > 0 && lane.KnownState != LaneState.Misconfigured)
        .DistinctBy(lane => (lane.Destination, lane.Endpoint))
        .Select(lane => Problem.Create(
            EndpointFaults.QueriesRejected.Create(lane.Id).With(Fault.Promtail, facts.HasPromtailClient(lane)),
            facts.Names.Of(lane.Node), $"{lane.Destination} → {lane.Endpoint.Split('#')[0]}",
            $"lanes/{lane.Id}", null));

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        $"{Amount.Of(found.Count, "endpoint rejects", "endpoints reject")} queries";
}
