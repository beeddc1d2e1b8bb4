using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Which cluster a writer is to be a member of, given the writers that it can reach. Writers that see each
/// other end in one cluster: the largest, and of equal ones that whose oldest member has the lowest id.</summary>
internal static class ClusterChoice
{
    /// <returns>Whose cluster to join: this writer itself where it is to found one; null where it is to stay as it
    /// is.</returns>
    public static Introduction? Choose(Introduction self, IEnumerable<Introduction> others)
    {
        var strangers = others.Where(other => other.Id != self.Id && !self.Members.Contains(other.Id)).ToList();
        // A cluster that still counts this member has yet to notice that they are apart.
        var best = strangers.Where(other => other.Members.Count > 0)
            .Where(other => self.Members.Count == 0 || !other.Members.Contains(self.Id))
            .Order(Comparer<Introduction>.Create(Compare)).FirstOrDefault();
        if (self.Members.Count > 0) return best is not null && Compare(best, self) < 0 ? best : null;
        return best ?? (strangers.Exists(other => string.CompareOrdinal(other.Id, self.Id) < 0) ? null : self);
    }

    private static int Compare(Introduction one, Introduction other) => one.Members.Count != other.Members.Count
        ? other.Members.Count - one.Members.Count : string.CompareOrdinal(one.Members[0], other.Members[0]);
}
