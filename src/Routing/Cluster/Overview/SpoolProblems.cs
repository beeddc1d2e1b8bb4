using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Finds spools that are unhealthy or nearly full. Sources stop reading when the spool accepts no
/// data.</summary>
internal sealed class SpoolProblems : IProblemKind
{
    /// <summary>The fraction of the size limit at which a warning appears, early enough to act before backpressure
    /// starts.</summary>
    private const double NearlyFull = 0.8;

    public IEnumerable<Problem> Find(ClusterFacts facts) => facts.Shown
        .Where(member => member.State.Spool is not null)
        .SelectMany(member => ReadFaults(member.State.Spool)
            .Select(fault => fault.WithPositive("deleted_files", CountDeleted(facts, member.Id)))
            .Select(fault => Problem.Create(fault, facts.Names.Of(member.Id), "spool", "spool", null)));

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found)
    {
        var errors = found.Where(one => one.Level == ProblemLevel.Error).DistinctBy(one => one.Node).ToList();
        return errors.Count > 0 ? $"the spool of {Amount.Of(errors.Count, "node")} is unhealthy: {errors[0].Cause}"
            : $"the spool of {Amount.Of(found.Count, "node")} is nearly full";
    }

    /// <summary>Counts the deleted files that a node has not finished reading. A restart to enlarge the spool would
    /// lose them.</summary>
    private static long CountDeleted(ClusterFacts facts, string node) => facts.Faults
        .Where(one => one.Node == node && one.Fault.Kind == FileFaults.DeletedUnread).Sum(one => one.Fault.More + 1L);

    private static IEnumerable<Fault> ReadFaults(SpoolState spool)
    {
        foreach (var fault in spool.Faults) yield return FaultMessages.Read(fault);
        if (spool is { IsHealthy: true, BytesMax: > 0 } && spool.Bytes >= NearlyFull * spool.BytesMax)
            yield return SpoolFaults.NearlyFull.Create().With("bytes", spool.Bytes).With("limit", spool.BytesMax);
    }
}
