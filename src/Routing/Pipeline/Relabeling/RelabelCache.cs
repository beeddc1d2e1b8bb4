using Weir.Protocol.Batches;

namespace Weir.Routing.Pipeline.Relabeling;

/// <summary>Caches the results of relabeling rules. A known label set costs one lookup, and a repeat of the previous
/// set costs none.</summary>
/// <remarks>A full cache evicts a part of its entries. Not thread-safe.</remarks>
public sealed class RelabelCache(RelabelRules rules, LabelSets sets, int sizeMax)
{
    private readonly LabelSetTable<LabelSet?> _known = new();
    private LabelSet? _last;
    private LabelSet? _lastResult;

    public RelabelRules Rules => rules;

    public int SizeMax => sizeMax;

    public int Count => _known.Count;

    /// <summary>The number of cache hits since the cache was created.</summary>
    public long Hits { get; private set; }

    /// <summary>The number of times that the rules had to be evaluated.</summary>
    public long Misses { get; private set; }

    /// <returns>The new labels, or null if a rule drops this label set.</returns>
    public LabelSet? Apply(LabelSet labels)
    {
        if (ReferenceEquals(labels, _last)) Hits++;
        else
        {
            _lastResult = Find(labels);
            _last = labels;
        }

        return _lastResult;
    }

    /// <summary>Counts a staleness marker. Once most series have ended, the cache is cleared.</summary>
    internal void NoteEnded()
    {
        _known.NoteEnded();
        if (_known.IsMostlyEnded) _known.Clear();
    }

    internal void EvictUnused(TimeProvider time) => _known.EvictUnused(time);

    private LabelSet? Find(LabelSet labels)
    {
        if (_known.TryGet(labels, out var result))
        {
            Hits++;
            return result;
        }

        Misses++;
        result = rules.Apply(labels, sets);
        if (sizeMax <= 0) return result;
        _known.MakeRoom(sizeMax);
        _known.Add(labels, result);
        return result;
    }
}
