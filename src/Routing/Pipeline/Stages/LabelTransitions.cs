using System.Text;
using System.Text.Unicode;
using Weir.Protocol.Batches;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>What sets one label: remembers which set became which by which value, so that a warm line costs no
/// string and no new set.</summary>
/// <remarks>
/// Safe from any thread without a lock: a place of the table holds an immutable transition or none, and whoever
/// misses writes their own. Values that clash replace each other. Where that happens often, the table grows once.
/// </remarks>
public sealed class LabelTransitions(LabelSets sets, string name)
{
    /// <summary>Transitions remembered at first: enough for 200 streams with five values each; 8 KiB a label when
    /// empty.</summary>
    public const int PlacesMax = 1024;

    // A thousand tenants find their place nine times in ten.
    private const int GrownPlacesMax = 8 * PlacesMax;

    private Transition?[] _places = new Transition?[PlacesMax];
    private int _clashes; // threads may lose a count

    public string Name { get; } = name;

    /// <returns>The set with the label set to the value, without it when the value is empty; the same set when the
    /// value
    /// is no valid UTF-8 and so cannot be a label's.</returns>
    public LabelSet Apply(LabelSet from, ReadOnlySpan<byte> value)
    {
        var places = _places;
        ref var place = ref places[ByteHash.Of(value, from.Hash) & (places.Length - 1)];
        var known = Volatile.Read(ref place);
        if (known is not null && ReferenceEquals(known.From, from) && value.SequenceEqual(known.Value)) return known.To;
        var to = Utf8.IsValid(value) ? sets.With(from, Name, Encoding.UTF8.GetString(value)) : from;
        Volatile.Write(ref place, new Transition(from, value.ToArray(), to));
        if (known is not null && places.Length == PlacesMax && ++_clashes >= PlacesMax)
            Volatile.Write(ref _places, new Transition?[GrownPlacesMax]);
        return to;
    }

    private sealed record Transition(LabelSet From, byte[] Value, LabelSet To);
}
