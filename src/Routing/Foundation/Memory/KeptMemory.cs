namespace Weir.Routing.Foundation.Memory;

/// <summary>One owner's part of <see cref="HeapRoom.KeptBytes"/>. Not thread-safe.</summary>
/// <param name="guaranteedBytes">The owner gets this much even if the room is full, so that a flood of tenants or
/// connections in one component does not stop the others.</param>
internal sealed class KeptMemory(HeapRoom room, long guaranteedBytes)
{
    public HeapRoom Room => room;

    public long Bytes { get; private set; }

    public long OtherBytes => room.KeptBytes - Bytes;

    /// <summary>The largest size that the owner can get now.</summary>
    public long BytesMax => Math.Max(room.BytesMax - OtherBytes, guaranteedBytes);

    /// <returns>False, with nothing changed, if the room is full.</returns>
    public bool TryResize(long bytes)
    {
        var growth = bytes - Bytes;
        if (growth <= 0 || bytes <= guaranteedBytes) room.Keep(growth);
        else if (!room.TryKeep(growth)) return false;
        Bytes = bytes;
        return true;
    }

    /// <summary>Records memory that is in use already, or has been freed.</summary>
    public void Resize(long bytes)
    {
        room.Keep(bytes - Bytes);
        Bytes = bytes;
    }

    /// <summary>Describes the limit after <see cref="TryResize"/> has failed.</summary>
    /// <param name="count">The items that the owner has.</param>
    /// <param name="wanted">The items that it may have with enough memory.</param>
    public MemoryLimit DescribeLimit(int count, int wanted, long bytesEach) =>
        new(count, wanted, bytesEach) { OtherBytes = OtherBytes };
}
