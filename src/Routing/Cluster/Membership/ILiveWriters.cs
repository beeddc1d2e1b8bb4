namespace Weir.Routing.Cluster.Membership;

/// <summary>The live writers as this node knows them. Shards are distributed over these writers.</summary>
public interface ILiveWriters
{
    /// <summary>The ids of the live writers in ordinal order, including this node if it is a writer and not draining.
    /// The list is replaced on every change, so the same instance means the same writers with the same
    /// destinations.</summary>
    IReadOnlyList<string> Writers { get; }

    /// <summary>The <see cref="Writers"/> whose configuration has endpoints for the destination.</summary>
    IReadOnlyList<string> WritersOf(string destination);

    /// <summary>Waits until <see cref="Writers"/> is a different instance than <paramref name="known"/>.</summary>
    /// <returns>The new list.</returns>
    ValueTask<IReadOnlyList<string>> ChangedAsync(IReadOnlyList<string> known, CancellationToken cancel);

    /// <summary>Checks whether agents should stop sending a tenant's data to a RabbitMQ shard. They should when an
    /// endpoint does not accept the data, and a writer has moved too much of it to parked queues (the queues for the
    /// backlogs of stalled lanes).</summary>
    /// <returns>The endpoint that is not accepting the data; "" if there is none.</returns>
    string HeldBackBy(string destination, string tenant, int shard);

    /// <summary>Counts the live writers that currently have work for an endpoint and tenant; at least 1. A cluster-wide
    /// limit is divided by this number.</summary>
    int CountServing(string destination, string endpoint, string tenant);
}
