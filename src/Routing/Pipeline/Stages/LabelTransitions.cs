using System.Text;
using System.Text.Unicode;
using Weir.Protocol.Batches;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>Sets one label on label sets. It caches the resulting set for each original set and value, so that a cache
/// hit allocates no string and no set.</summary>
/// <remarks>Thread-safe without a lock: each slot of the table is empty or holds an immutable transition, and a thread
/// that misses writes a new one. Colliding transitions replace each other. If that happens often, the table grows
/// once.</remarks>
public sealed class LabelTransitions(LabelSets sets, string name)
{
    /// <summary>The initial number of slots. That is enough for 200 streams with five values each, and takes 8 KiB per
    /// label while it is empty.</summary>
    public const int PlacesMax = 1024;

    // The number of slots after the table has grown. With it, a thousand tenants hit the cache nine times in ten.
    private const int GrownPlacesMax = 8 * PlacesMax;

    // One in so many new sets of a crowded table is interned and cached, so that a value which recurs gets there too.
    private const int UnlistedPerInterned = 16;

    private Transition?[] _places = new Transition?[PlacesMax];
    private int _clashes; // the number of replaced transitions; approximate, because it is not synchronized
    private int _unlisted; // the number of sets that were not interned; approximate too

    public string Name { get; } = name;

    /// <summary>Whether <see cref="Apply"/> changes nothing, by the rule of <see cref="UnusedLabels"/>.</summary>
    internal bool IsUnused { get; init; }

    /// <returns>The set with the label set to the value, or without the label if the value is empty. If the value is
    /// not valid UTF-8, the set is returned unchanged.</returns>
    public LabelSet Apply(LabelSet from, ReadOnlySpan<byte> value)
    {
        if (IsUnused) return from;
        var places = _places;
        ref var place = ref places[ByteHash.Of(value, from.Hash) & (places.Length - 1)];
        var known = Volatile.Read(ref place);
        if (known is not null && ReferenceEquals(known.From, from) && value.SequenceEqual(known.Value)) return known.To;
        if (!Utf8.IsValid(value)) return from;

        // If even the grown table is crowded, most values occur once, as ids do. Interning their sets would cost more
        // than the rest of the pipeline.
        var isCrowded = known is not null && places.Length == GrownPlacesMax;
        var to = sets.With(from, Name, Encoding.UTF8.GetString(value), interns: !isCrowded);
        if (!from.IsListed || (!to.IsListed && ++_unlisted % UnlistedPerInterned != 0)) return to;
        to = sets.Intern(to);
        Volatile.Write(ref place, new Transition(from, value.ToArray(), to));
        if (known is not null && places.Length == PlacesMax && ++_clashes >= PlacesMax)
            Volatile.Write(ref _places, new Transition?[GrownPlacesMax]);
        return to;
    }

    private sealed record Transition(LabelSet From, byte[] Value, LabelSet To);
}
