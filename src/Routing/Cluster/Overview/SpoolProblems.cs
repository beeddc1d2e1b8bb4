using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Spools that take nothing, or soon will not: then sources stop reading.</summary>
internal sealed class SpoolProblems : IProblemKind
{
    /// <summary>Of the budget: time to look before sources wait.</summary>
    private const double NearlyFull = 0.8;

    public IEnumerable<Problem> Find(ClusterFacts facts) => facts.Shown
        .Where(member => member.State.Spool is not null)
        .Select(member => Find(facts.Names.Of(member.Id), member.State.Spool)).OfType<Problem>();

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found)
    {
        var full = found.Count(one => one.Level == ProblemLevel.Error);
        return full > 0 ? $"the spool of {Amount.Of(full, "node")} is unhealthy: {found[0].Cause}"
            : $"the spool of {Amount.Of(found.Count, "node")} is nearly full";
    }

    private static Problem? Find(string node, SpoolState spool)
    {
        if (!spool.IsHealthy)
        {
            var (cause, remedy) = Advice.Of(spool.Trouble);
            return new Problem(ProblemLevel.Error, node, "spool", "spool", cause, remedy, null);
        }

        return spool.BytesMax <= 0 || spool.Bytes < NearlyFull * spool.BytesMax ? null : new Problem(
            ProblemLevel.Warning, node, "spool", "spool",
            $"{Amount.Bytes(spool.Bytes)} of {Amount.Bytes(spool.BytesMax)} used; a full spool blocks the sources",
            "find the stalled endpoints with `weir lanes`, or raise --spool.max-bytes", null);
    }
}
