using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Ranks clusters, so that writers that see each other agree on which one remains. The largest wins, and in a
/// tie, the one whose oldest member has the lowest id.</summary>
internal static class ClusterChoice
{
    /// <returns>A member of the best cluster; null if none of these writers is in a cluster.</returns>
    public static Introduction? FindBest(IEnumerable<Introduction> writers) =>
        writers.Where(IsMember).Order(Comparer<Introduction>.Create(Compare)).FirstOrDefault();

    /// <summary>Whether a writer is in a cluster. One that is ending its actor system still lists its members, but has
    /// no actor address.</summary>
    public static bool IsMember(Introduction writer) => writer.Members.Count > 0 && writer.ActorAddress.Length > 0;

    /// <summary>Whether each of the two writers counts the other as a member.</summary>
    public static bool AreTogether(Introduction one, Introduction other) =>
        one.Members.Contains(other.Id) && other.Members.Contains(one.Id);

    /// <summary>Whether the member lists of the two writers have a member in common. If so, both lists may describe the
    /// same cluster, at different times.</summary>
    public static bool Overlap(Introduction one, Introduction other) => one.Members.Any(other.Members.Contains);

    /// <summary>Whether the other writer is in a better cluster, to which this writer has to move.</summary>
    public static bool Outranks(Introduction other, Introduction self) =>
        IsMember(other) && !AreTogether(other, self) && Compare(other, self) < 0;

    private static int Compare(Introduction one, Introduction other)
    {
        if (one.Members.Count != other.Members.Count) return other.Members.Count - one.Members.Count;
        return one.Members.Zip(other.Members, string.CompareOrdinal).FirstOrDefault(order => order != 0);
    }
}
