using Weir.Protocol.Collections;

namespace Weir.Protocol.Batches;

/// <summary>Caches a value for each series of one source. Not thread-safe.</summary>
public sealed class LabelSetTable<TValue> : SequenceCache<LabelSetKey, TValue>
{
    private int _ended;

    /// <summary>Whether the staleness markers outnumber half of the table's series, in which case the caller should
    /// clear the table.</summary>
    internal bool IsMostlyEnded => _ended > Count / 2;

    public bool TryGet(LabelSet labels, out TValue? value) => TryGet(new LabelSetKey(labels), out value);

    /// <param name="labels">A set that is not in the table yet.</param>
    public void Add(LabelSet labels, TValue value) => Add(new LabelSetKey(labels), value);

    public override void Clear()
    {
        base.Clear();
        _ended = 0;
    }

    /// <summary>Records that a series has ended with a staleness marker. See <see cref="IsMostlyEnded"/>.</summary>
    internal void NoteEnded() => _ended++;
}

/// <summary>A label set as a key. As a struct, it lets the compiler inline the comparison.</summary>
public readonly record struct LabelSetKey(LabelSet Labels)
{
    public bool Equals(LabelSetKey other) => Labels.Equals(other.Labels);

    public override int GetHashCode() => Labels.GetHashCode();
}
