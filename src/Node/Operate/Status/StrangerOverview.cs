using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Status;

/// <summary>The overview for a local user who may read no log lines: enough for <c>weir status --check</c>.</summary>
/// <remarks>Causes, subjects and remedies can quote lines and labels. So it copies only levels, codes, ids and
/// numbers, and a field that is added later stays hidden.</remarks>
internal static class StrangerOverview
{
    private const string Cause = "the details can quote log lines, so they are hidden from this user";
    private const string Remedy = "run `sudo weir status` to see the cause and the remedy";

    public static ClusterOverview Create(ClusterOverview full)
    {
        var count = full.Problems.Count;
        var sentence = count == 0 ? "No problem is known." : $"Found {Amount.Of(count, "problem")}.";
        List<Problem> problems = [.. full.Problems.Select(Reduce)];
        return new ClusterOverview(full.Node, full.Time, full.Level, sentence, problems, full.Rates, full.Waiting)
        {
            IsSettling = full.IsSettling,
        };
    }

    private static Problem Reduce(Problem problem) =>
        new(problem.Level, problem.Node, Subject: problem.Link, problem.Link, Cause, Remedy, problem.Since)
        {
            Code = problem.Code,
            Commands = [],
            MoreNodes = problem.MoreNodes,
        };
}
