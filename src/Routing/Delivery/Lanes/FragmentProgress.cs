using Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The delivery state of an entry. The spool stores the numeric values.</summary>
internal enum EntryState : byte
{
    Stored = 0,

    /// <summary>The endpoint certainly does not have the entry.</summary>
    Unsent = 1,

    /// <summary>An earlier attempt may have stored the entry.</summary>
    InDoubt = 2,

    /// <summary>The request succeeded, but its response can hide a rejection of this entry.</summary>
    Unverified = 3,

    Rejected = 4,
}

/// <summary>Why entries become a dead letter.</summary>
internal sealed record Rejection(string Reason, int Status, string Detail)
{
    /// <inheritdoc cref="Foundation.Ports.DeadLetter.IsInDoubt"/>
    public bool IsInDoubt { get; init; }

    /// <summary>Whether a retry could duplicate entries that an earlier attempt has stored. The endpoint would have
    /// rejected invalid entries in that attempt too.</summary>
    public bool KeepsDoubt =>
        Reason is DropReason.StreamLimitReached or DropReason.IngestionBlocked or DropReason.RetriesExhausted;
}

/// <summary>Consecutive entries of a fragment that have the same state.</summary>
/// <param name="Why">The reason for rejected entries; null for all other states.</param>
internal sealed record EntryRange(int First, int Count, EntryState State, Rejection? Why = null)
{
    public int End => First + Count;

    public bool IsWaiting => State is EntryState.Unsent or EntryState.InDoubt;
}

/// <summary>The state of each entry of a fragment whose push has not ended. Immutable.</summary>
internal sealed class FragmentProgress
{
    private static readonly EntryRange StoredEntry = new(0, 0, EntryState.Stored);

    private readonly List<EntryRange> _ranges = [];

    /// <param name="ranges">Ranges that do not overlap. Entries outside them count as stored.</param>
    public FragmentProgress(IEnumerable<EntryRange> ranges)
    {
        foreach (var range in ranges.Where(range => range.State != EntryState.Stored).OrderBy(range => range.First))
        {
            var last = _ranges.Count > 0 ? _ranges[^1] : StoredEntry;
            var continues = last.End == range.First && last.State == range.State && last.Why == range.Why;
            if (continues) _ranges[^1] = last with { Count = last.Count + range.Count };
            else _ranges.Add(range);
        }
    }

    /// <summary>The entries that are not stored, in ascending order.</summary>
    public IReadOnlyList<EntryRange> Ranges => _ranges;

    /// <summary>Creates a progress in which all entries have the same state, however many there are.</summary>
    public static FragmentProgress Create(EntryState state) => new([new EntryRange(0, int.MaxValue, state)]);

    /// <summary>Finds the range of an entry.</summary>
    public EntryRange Find(int place)
    {
        var low = 0;
        var high = _ranges.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_ranges[middle].End <= place) low = middle + 1;
            else high = middle;
        }

        return low < _ranges.Count && _ranges[low].First <= place ? _ranges[low] : StoredEntry;
    }

    /// <summary>Marks all unsent entries as in doubt, before a push that will not report which entries it
    /// sends.</summary>
    public FragmentProgress PutInDoubt() =>
        new(_ranges.Select(range => range.IsWaiting ? range with { State = EntryState.InDoubt } : range));

    /// <summary>Returns the progress for a fragment that consists of only the entries at these indexes.</summary>
    public FragmentProgress Select(int[] places) =>
        new(places.Select((place, index) => Find(place) with { First = index, Count = 1 }));

    /// <summary>The inverse of <see cref="Select"/>. The entries that were left out are in doubt.</summary>
    public FragmentProgress Spread(int[] places)
    {
        var ranges = new List<EntryRange>();
        var next = 0;
        for (var index = 0; index < places.Length; index++)
        {
            if (places[index] > next) ranges.Add(new EntryRange(next, places[index] - next, EntryState.InDoubt));
            ranges.Add(Find(index) with { First = places[index], Count = 1 });
            next = places[index] + 1;
        }

        ranges.Add(new EntryRange(next, int.MaxValue - next, EntryState.InDoubt));
        return new FragmentProgress(ranges);
    }
}
