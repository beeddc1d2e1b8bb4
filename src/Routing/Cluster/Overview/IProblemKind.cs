namespace Weir.Routing.Cluster.Overview;

/// <summary>A kind of problem. It finds its problems in the reports of the nodes, and summarises them for the
/// headline.</summary>
internal interface IProblemKind
{
    IEnumerable<Problem> Find(ClusterFacts facts);

    /// <summary>Divides the problems into groups that one sentence can describe.</summary>
    IEnumerable<List<Problem>> Group(IEnumerable<Problem> found) => [[.. found]];

    /// <summary>Summarises the problems as part of a sentence, without a full stop.</summary>
    /// <param name="found">One group; never empty.</param>
    string Describe(ClusterFacts facts, IReadOnlyList<Problem> found);
}
