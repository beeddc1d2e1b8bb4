namespace Weir.Routing.Delivery.Cardinality;

/// <summary>The set of admitted series, each with the minutes since its last sample.</summary>
/// <remarks>Not thread-safe. A hash table with linear probing, at 11 to 16 bytes a series. A slot has the upper 56 bits
/// of the series' hash, and its age plus one in the low byte; 0 is an empty slot.</remarks>
internal sealed class SeriesSet(int capacity = 0)
{
    /// <summary>Minutes without a sample after which a series expires.</summary>
    public const int IdleMinutesMax = 20;

    private const ulong AgeBits = 0xff;
    private const int SlotsMin = 16;

    private ulong[] _slots = CreateSlots(capacity);

    public int Count { get; private set; }

    public long Bytes => (long)_slots.Length * sizeof(ulong);

    public bool Contains(ulong hash) => Find(hash) != 0;

    /// <summary>Resets the age of a series. Returns false if the series is not in the set.</summary>
    public bool TryRefresh(ulong hash)
    {
        ref var slot = ref Find(hash);
        if (slot == 0) return false;
        // Write only if the age changes, which is rare: a write would take the cache line from the other cores.
        if ((slot & AgeBits) != 1) slot = (hash & ~AgeBits) | 1;
        return true;
    }

    public void Add(ulong hash)
    {
        if (4L * Count >= 3L * _slots.Length) Rebuild(Count);
        ref var slot = ref Find(hash);
        if (slot == 0) Count++;
        slot = (hash & ~AgeBits) | 1;
    }

    /// <summary>Counts one minute, and removes the series that have been idle for too long.</summary>
    public void Age()
    {
        var expired = 0;
        foreach (ref var slot in _slots.AsSpan())
        {
            if (slot == 0) continue;
            slot++;
            if ((slot & AgeBits) <= IdleMinutesMax + 1) continue;
            slot = 0;
            expired++;
        }

        Count -= expired;
        if (expired > 0) Rebuild(Count);
    }

    /// <returns>The hashes of all series, with the low byte set to 0.</returns>
    public ulong[] ToArray()
    {
        var hashes = new ulong[Count];
        var next = 0;
        foreach (var slot in _slots)
            if (slot != 0) hashes[next++] = slot & ~AgeBits;
        return hashes;
    }

    private static ulong[] CreateSlots(int count) => new ulong[Math.Max(2 * count, SlotsMin)];

    /// <returns>The slot of the series, or the empty one that it would get.</returns>
    private ref ulong Find(ulong hash)
    {
        var slots = _slots;
        var at = (int)(((hash >> 32) * (ulong)slots.Length) >> 32);
        while (slots[at] != 0 && (slots[at] ^ hash) > AgeBits)
        {
            at++;
            if (at == slots.Length) at = 0;
        }

        return ref slots[at];
    }

    private void Rebuild(int count)
    {
        var before = _slots;
        _slots = CreateSlots(count);
        foreach (var slot in before)
            if (slot != 0) Find(slot) = slot;
    }
}
