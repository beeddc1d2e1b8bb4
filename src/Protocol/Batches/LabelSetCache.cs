using System.Runtime.CompilerServices;
using Weir.Protocol.Collections;

namespace Weir.Protocol.Batches;

/// <summary>Caches a computed value for each label set. Lines mostly alternate among a few sets, which are found
/// without a dictionary lookup.</summary>
/// <param name="countMax">The maximum number of sets. Adding one more evicts a part of them.</param>
internal sealed class LabelSetCache<T>(int countMax) where T : class
{
    private const int Places = 32;

    private readonly Dictionary<LabelSet, T> _all = [];
    // starts with one slot, because most sources have one label set
    private (LabelSet? Labels, T? Value)[] _recent = new (LabelSet?, T?)[1];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public T? Find(LabelSet labels)
    {
        ref var recent = ref PlaceOf(labels);
        if (ReferenceEquals(recent.Labels, labels)) return recent.Value;
        if (_all.TryGetValue(labels, out var value)) recent = (labels, value);
        return value;
    }

    public T Add(LabelSet labels, T value)
    {
        if (_all.Count >= countMax)
        {
            _all.MakeRoom(countMax);
            Array.Clear(_recent);
        }

        if (_all.Count > 0 && _recent.Length < Places) _recent = new (LabelSet?, T?)[Places];
        return _all[labels] = value;
    }

    public void Clear()
    {
        _all.Clear();
        Array.Clear(_recent);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ref (LabelSet? Labels, T? Value) PlaceOf(LabelSet labels) =>
        ref _recent[(int)labels.Hash & (_recent.Length - 1)];
}
