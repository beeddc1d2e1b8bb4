using System.Text;
using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Identifies the slot of one writer actor. The destination determines the wire protocol.</summary>
/// <param name="Endpoint">The opaque name by which hosts know the endpoint.</param>
/// <param name="Slot">The slot number. It is the same for all lanes of a host's partition, so that the host talks to
/// one writer.</param>
/// <param name="IsSide">Side lanes have slots of their own, so their pushes and retries delay no shared lane.</param>
internal readonly record struct SlotKey(
    string Destination, string Endpoint, string Tenant, int Slot, bool IsSide = false)
{
    /// <param name="slots">The number of slots, which is the same on all writers.</param>
    public static SlotKey Of(Proposal proposal, string host, int slots) => new(
        proposal.Destination, proposal.Endpoint, proposal.Tenant,
        (int)((Crc32C.Of(Encoding.UTF8.GetBytes(host)) + (ulong)(uint)proposal.Partition) % (uint)slots),
        proposal.IsSide);

    public static SlotKey Of(LocateSlot asked) =>
        new(asked.Destination, asked.Endpoint, asked.Tenant, asked.Slot, asked.IsSide);

    public LocateSlot ToQuestion() =>
        new() { Destination = Destination, Endpoint = Endpoint, Tenant = Tenant, Slot = Slot, IsSide = IsSide };
}

/// <summary>Decides which writer runs the actor of a slot. A real node uses Akka.Cluster.Sharding for this.</summary>
internal interface ISlotPlacement
{
    /// <summary>Finds the slot's actor, and starts it if there is none. An actor that starts on this writer opens its
    /// slot before this returns. Takes at most <see cref="WriterLimits.LocateWithin"/>.</summary>
    /// <returns>The address of another writer that has the actor; null if it is on this writer, or the cluster does not
    /// answer.</returns>
    ValueTask<string?> LocateAsync(SlotKey key, CancellationToken cancel);

    /// <summary>Runs a slot here that the cluster has not placed here, and closes it after
    /// <see cref="WriterLimits.StandInFor"/>, or later while <see cref="Detours.IsServing"/>.</summary>
    void StandIn(Slot slot);
}
