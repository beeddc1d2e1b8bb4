namespace Weir.Routing.Foundation.Ports;

/// <summary>Some entries of a stored fragment. If the fragment's streams have different routes, each endpoint is owed
/// a slice. The fragment keeps its id, and so its place in the order of every lane.</summary>
/// <param name="Places">For each entry of the fragment, whether the slice has it. Null for the whole fragment. The
/// array is never changed.</param>
/// <param name="LineBytes">As in <see cref="FragmentFacts"/>. An estimate if the slice was derived from two
/// others.</param>
internal readonly record struct EntrySlice(bool[]? Places, long Entries, long LineBytes)
{
    public static EntrySlice None { get; } = new([], 0, 0);

    public bool IsWhole => Places is null;

    public bool IsEmpty => !IsWhole && Entries == 0;

    public static EntrySlice CreateWhole(long entries, long lineBytes) => new(null, entries, lineBytes);

    public EntrySlice Except(EntrySlice other)
    {
        if (IsEmpty || other.IsEmpty) return this;
        if (other.Places is null) return None;

        var places = new bool[other.Places.Length];
        for (var i = 0; i < places.Length; i++) places[i] = Has(i) && !other.Places[i];
        var entries = places.Count(true);
        var lineBytes = IsWhole ? LineBytes - other.LineBytes : LineBytes * entries / Entries;
        return new EntrySlice(places, entries, lineBytes);
    }

    public EntrySlice Intersect(EntrySlice other) => IsWhole ? other : Except(Except(other));

    public EntrySlice Union(EntrySlice other)
    {
        if (IsEmpty || other.IsWhole) return other;
        var added = other.Except(this);
        if (added.IsEmpty) return this;

        var places = new bool[Places!.Length];
        for (var i = 0; i < places.Length; i++) places[i] = Has(i) || added.Has(i);
        return new EntrySlice(places, Entries + added.Entries, LineBytes + added.LineBytes);
    }

    private bool Has(int place) => Places is null || Places[place];
}

/// <summary>The entries of a fragment that a route gives to one endpoint.</summary>
internal readonly record struct FragmentShare(CopyTarget Target, EntrySlice Entries);

/// <summary>How the entries of one stored fragment are divided among endpoints.</summary>
internal sealed record FragmentDivision(long FragmentId, IReadOnlyList<FragmentShare> Shares);
