namespace Weir.Routing.Cluster.Overview;

/// <summary>Makes the commands in a remedy run as they are printed.</summary>
internal static class RemedyCommands
{
    private const string OfNode = "`weir nodes NODE`";
    private const string Reload = "`weir reload`";

    /// <summary>They concern the node that is asked, not the cluster.</summary>
    private static readonly string[] Local = [Reload, "`weir doctor`", "`weir status --tree`", "`weir support`"];

    public static string ReloadOnWriters(string remedy) =>
        remedy.Replace(Reload, $"{Reload} (on each writer)", StringComparison.Ordinal);

    /// <param name="self">Name of the node that answers.</param>
    public static Problem Complete(Problem problem, string self)
    {
        if (problem.Node.Length == 0) return problem;
        var remedy = problem.Remedy.Replace(OfNode, $"`weir nodes {problem.Node}`", StringComparison.Ordinal);
        var place = problem.MoreNodes > 0 ? "each of these nodes" : problem.Node;
        foreach (var command in place == self ? [] : Local)
        {
            if (!remedy.Contains($"{command} (on ", StringComparison.Ordinal))
                remedy = remedy.Replace(command, $"{command} (on {place})", StringComparison.Ordinal);
        }

        return problem with { Remedy = remedy };
    }
}
