using System.Text;
using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Writers;

/// <summary>What one writer actor is for. The destination says which wire it is.</summary>
/// <param name="Endpoint">As hosts know it.</param>
/// <param name="Slot">All lanes of a host's partition have the same, so the host talks to one writer.</param>
/// <param name="IsSide">Side lanes have slots of their own, so their pushes and retries delay no shared lane.</param>
internal readonly record struct SlotKey(
    string Destination, string Endpoint, string Tenant, int Slot, bool IsSide = false)
{
    /// <param name="slots">The same on all writers.</param>
    public static SlotKey Of(Proposal proposal, string host, int slots) => new(
        proposal.Destination, proposal.Endpoint, proposal.Tenant,
        (int)((Crc32C.Of(Encoding.UTF8.GetBytes(host)) + (ulong)(uint)proposal.Partition) % (uint)slots),
        proposal.IsSide);

    public static SlotKey Of(LocateSlot asked) =>
        new(asked.Destination, asked.Endpoint, asked.Tenant, asked.Slot, asked.IsSide);

    public LocateSlot ToQuestion() =>
        new() { Destination = Destination, Endpoint = Endpoint, Tenant = Tenant, Slot = Slot, IsSide = IsSide };
}

/// <summary>Which writer has the actor of a slot. In a node that is Akka.Cluster.Sharding.</summary>
internal interface ISlotPlacement
{
    /// <summary>Starts the actor where there is none. One that starts here opens its slot before this returns. It
    /// takes <see cref="WriterLimits.LocateWithin"/> at the most.</summary>
    /// <returns>The address of another writer that has it; null when it is here, or nobody says.</returns>
    ValueTask<string?> LocateAsync(SlotKey key, CancellationToken cancel);

    /// <summary>Runs a slot here that the cluster has not placed here, and closes it after
    /// <see cref="WriterLimits.StandInFor"/>, or later while <see cref="Detours.IsServing"/>.</summary>
    void StandIn(Slot slot);
}
