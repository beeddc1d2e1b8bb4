using System.Diagnostics.CodeAnalysis;

namespace Weir.Protocol.Collections;

/// <summary>The rule by which a full cache makes room: it evicts a quarter of its entries, spread evenly.</summary>
/// <remarks>Senders repeat their keys in a cycle. With one key too many, a cache that is cleared, or that evicts its
/// oldest entry, would never have a hit again.</remarks>
internal static class Eviction
{
    private const int Stride = 4;

    /// <summary>Chooses which entries of a cache to evict. The choice varies, so that no entry stays forever.</summary>
    /// <returns>The argument for <see cref="IsChosen"/>.</returns>
    [SuppressMessage("Security", "CA5394", Justification = "The choice affects only the hit rate.")]
    public static int Choose(int count) => Random.Shared.Next(Math.Min(count, Stride));

    public static bool IsChosen(int index, int choice) => index % Stride == choice;

    /// <summary>Evicts a part of the entries if the cache is full. Call it before an entry is added.</summary>
    public static void MakeRoom<TKey, TValue>(this Dictionary<TKey, TValue> cache, int countMax) where TKey : notnull
    {
        if (cache.Count < countMax) return;
        var choice = Choose(cache.Count);
        var index = 0;
        // A dictionary allows removals while it is enumerated.
        foreach (var entry in cache)
            if (IsChosen(index++, choice)) cache.Remove(entry.Key);
    }
}
