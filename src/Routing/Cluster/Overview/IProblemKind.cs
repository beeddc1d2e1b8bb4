namespace Weir.Routing.Cluster.Overview;

/// <summary>A kind of problem: how it is found in what the nodes say, and how a sentence speaks of it.</summary>
internal interface IProblemKind
{
    IEnumerable<Problem> Find(ClusterFacts facts);

    /// <summary>Divides the problems into groups that one sentence can describe.</summary>
    IEnumerable<List<Problem>> Group(IEnumerable<Problem> found) => [[.. found]];

    /// <summary>Part of a sentence, without a full stop.</summary>
    /// <param name="found">One group; never empty.</param>
    string Describe(ClusterFacts facts, IReadOnlyList<Problem> found);
}
