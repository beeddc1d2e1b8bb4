namespace Weir.Routing.Cluster.Overview;

/// <summary>Completes the commands in a remedy with the affected node, so that they can be run as printed.</summary>
internal static class RemedyCommands
{
    /// <param name="self">Name of the node that answers.</param>
    public static Problem Complete(Problem problem, string self)
    {
        if (problem.Node.Length == 0 || problem.RemedyParts is null) return problem;
        var place = problem.MoreNodes > 0 ? "each of these nodes" : problem.Node;
        return problem.WithRemedy(problem.RemedyParts with { Node = problem.Node, Place = place == self ? "" : place });
    }
}
