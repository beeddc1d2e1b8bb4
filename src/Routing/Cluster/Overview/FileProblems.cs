using System.Globalization;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Files that a source should read and cannot.</summary>
internal sealed class FileProblems : IProblemKind
{
    private const string Others = " (and ";

    public IEnumerable<Problem> Find(ClusterFacts facts) => facts.TroublesOf(TroubleKind.File).Select(trouble =>
    {
        var more = CountOthers(trouble.Message);
        var (cause, remedy) = Advice.Of(more == 0 ? trouble.Message : trouble.Message[..trouble.Message.LastIndexOf(
            Others, StringComparison.Ordinal)]);
        return new Problem(
            // One that was removed is reported until the next look at the folder.
            cause.EndsWith("there is no such file", StringComparison.Ordinal)
                ? ProblemLevel.Warning : ProblemLevel.Error,
            facts.Names.Of(trouble.Node), trouble.Component, $"components/{trouble.Component}",
            more == 0 ? cause : $"{cause}, and {Amount.Of(more, "more file")}",
            remedy.Length > 0 ? remedy : "check that the file and its disk are readable", trouble.Since);
    });

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found)
    {
        var files = facts.TroublesOf(TroubleKind.File).Sum(one => 1 + CountOthers(one.Message));
        return $"{Amount.Of(files, "file")} cannot be read";
    }

    /// <summary>A source names its first file in trouble, and counts the others: <c>… (and 2 more)</c>.</summary>
    private static long CountOthers(string message)
    {
        var at = message.LastIndexOf(Others, StringComparison.Ordinal);
        return at >= 0 && message.EndsWith(" more)", StringComparison.Ordinal) && long.TryParse(
            message.AsSpan(at + Others.Length).TrimEnd(" more)"), NumberStyles.None, CultureInfo.InvariantCulture,
            out var count) ? count : 0;
    }
}
