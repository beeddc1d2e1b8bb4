using System.Collections.Immutable;
using Akka.DistributedData;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>A set of decisions as an Akka CRDT. Two sets merge by the rule of <see cref="Decisions"/>.</summary>
internal sealed class DecisionSet : IReplicatedData<DecisionSet>
{
    // The decisions by subject. Sorted, because writers compare the hashes of the serialized set.
    private readonly ImmutableSortedDictionary<string, ClusterDecision> _bySubject;

    private DecisionSet(ImmutableSortedDictionary<string, ClusterDecision> bySubject) => _bySubject = bySubject;

    public static DecisionSet Empty { get; } =
        new(ImmutableSortedDictionary.Create<string, ClusterDecision>(StringComparer.Ordinal));

    public IEnumerable<ClusterDecision> All => _bySubject.Values;

    /// <summary>Whether the set has this decision, or one that supersedes it.</summary>
    public bool Covers(ClusterDecision decision) =>
        !Decisions.Wins(decision, _bySubject.GetValueOrDefault(Decisions.SubjectOf(decision)));

    /// <summary>Returns the set with these decisions merged in, and without the records of expired hosts. Every writer
    /// drops the same records, so the sets still converge.</summary>
    public DecisionSet With(IEnumerable<ClusterDecision> decisions)
    {
        var merged = _bySubject.ToBuilder();
        Func<string, ClusterDecision?> find = merged.GetValueOrDefault;
        var hasNewExpiry = false;
        foreach (var decision in decisions)
        {
            var subject = Decisions.SubjectOf(decision);
            if (!Decisions.Wins(decision, find(subject)) || HostExpiry.IsVoid(decision, find)) continue;
            merged[subject] = decision;
            hasNewExpiry |= decision.Expired is not null;
        }

        if (hasNewExpiry)
            merged.RemoveRange([.. merged.Keys.Where(subject => HostExpiry.IsVoid(merged[subject], find))]);
        return merged.ToImmutable() is var result && result == _bySubject ? this : new DecisionSet(result);
    }

    public DecisionSet Merge(DecisionSet other) => With(other.All);

    IReplicatedData IReplicatedData.Merge(IReplicatedData other) => Merge((DecisionSet)other);

    public ClusterDecisions ToMessage() => new() { Decisions = { All } };
}
