using Weir.Protocol.Checksums;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>Counts the distinct values of one label of a tenant: with an exact set up to the limit, and with an
/// estimate above it.</summary>
internal sealed class LabelValues(int budget)
{
    private HashSet<string>? _exact = new(StringComparer.Ordinal);
    private HyperLogLog? _estimated;

    /// <summary>More values than the budget have been seen.</summary>
    public bool IsOver => _estimated is not null;

    /// <summary>The number of distinct values: exact up to the limit, and an estimate above it.</summary>
    public long Count => _estimated is { } estimated ? Math.Max(estimated.Estimate(), budget + 1L) : _exact!.Count;

    /// <returns>Whether this value is the first one beyond the budget.</returns>
    public bool Add(string value)
    {
        if (_estimated is not null)
        {
            _estimated.Add(HashOf(value));
            return false;
        }

        _exact!.Add(value);
        if (_exact.Count <= budget) return false;
        _estimated = new HyperLogLog();
        foreach (var known in _exact) _estimated.Add(HashOf(known));
        _exact = null;
        return true;
    }

    /// <summary>Hashes a value with FNV-1a and a final mix, because HyperLogLog needs all bits to be well
    /// distributed.</summary>
    private static ulong HashOf(string text)
    {
        var hash = Fnv1a.Add(Fnv1a.Start, text);
        hash = (hash ^ (hash >> 33)) * 0xff51afd7ed558ccdUL;
        hash = (hash ^ (hash >> 33)) * 0xc4ceb9fe1a85ec53UL;
        return hash ^ (hash >> 33);
    }
}
