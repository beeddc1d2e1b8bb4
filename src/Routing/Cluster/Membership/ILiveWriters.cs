namespace Weir.Routing.Cluster.Membership;

/// <summary>Which writers live, as this node has heard: what shards are shared out over.</summary>
public interface ILiveWriters
{
    /// <summary>Ids, in ordinal order, this node's included where it is a writer and not draining. Replaced whole: the
    /// same object means the same writers with the same destinations.</summary>
    IReadOnlyList<string> Writers { get; }

    /// <summary>Ids of live nodes of version 0.1. When they change, <see cref="Writers"/> is replaced too.</summary>
    IReadOnlyList<string> FormerNodes => [];

    /// <summary>Those of <see cref="Writers"/> whose configuration gives a destination endpoints.</summary>
    IReadOnlyList<string> WritersOf(string destination);

    /// <summary>Waits until <see cref="Writers"/> is another object than <paramref name="known"/>.</summary>
    /// <returns>The new one.</returns>
    ValueTask<IReadOnlyList<string>> ChangedAsync(IReadOnlyList<string> known, CancellationToken cancel);

    /// <summary>Whether a writer has parked so much for a tenant that nobody should send more to that shard.</summary>
    /// <returns>The endpoint that takes nothing; "" where there is none.</returns>
    string HeldBackBy(string destination, string tenant, int shard);

    /// <summary>Live writers that have work for an endpoint and tenant now, at least 1: what a limit of the whole
    /// cluster is divided by.</summary>
    int CountServing(string destination, string endpoint, string tenant);
}
