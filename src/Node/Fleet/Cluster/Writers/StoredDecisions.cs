using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The state that a writer's journal describes: the latest stored decision about each subject. One caller at
/// a time.</summary>
internal sealed class StoredDecisions
{
    private readonly Dictionary<string, ClusterDecision> _bySubject = new(StringComparer.Ordinal);

    public ClusterDecision? Find(string subject) => _bySubject.GetValueOrDefault(subject);

    public bool IsNews(ClusterDecision decision) => Decisions.Wins(decision, Find(Decisions.SubjectOf(decision)));

    /// <returns>False if the journal already has this decision, or one that supersedes it.</returns>
    public bool TryAdd(ClusterDecision decision)
    {
        if (!IsNews(decision)) return false;
        _bySubject[Decisions.SubjectOf(decision)] = decision;
        return true;
    }

    /// <summary>Applies the final result of a replay, so that other writers never see the intermediate steps.</summary>
    public void MergeInto(Decisions decisions)
    {
        foreach (var decision in CreateSnapshot().Decisions) decisions.Merge(decision);
    }

    /// <summary>Returns the stored decisions, after dropping the records of expired hosts.</summary>
    public ClusterDecisions CreateSnapshot()
    {
        foreach (var (subject, decision) in _bySubject)
            if (HostExpiry.IsVoid(decision, Find)) _bySubject.Remove(subject);
        return new ClusterDecisions { Decisions = { _bySubject.Values } };
    }
}
