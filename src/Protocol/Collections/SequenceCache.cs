using System.Numerics;

namespace Weir.Protocol.Collections;

/// <summary>A cache for keys that come in the same order each time, as the series of a source do. A lookup first tries
/// the key that followed the previous one, without hashing.</summary>
/// <remarks>Not thread-safe. The caller must limit the size with <see cref="MakeRoom"/>.</remarks>
public class SequenceCache<TKey, TValue> where TKey : struct, IEquatable<TKey>
{
    private const int SizeAtFirst = 16;

    /// <summary>A smaller cache takes too little memory to search it for unused entries.</summary>
    private const int SweptCountMin = 10_000;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(10);

    private Known[] _known = [];
    private int[] _buckets = []; // 1 + the index of each bucket's first entry; 0 if the bucket is empty
    private int _expected;
    private long? _sweptAt;

    public int Count { get; private set; }

    public bool TryGet(TKey key, out TValue? value)
    {
        var at = _expected;
        if (at >= Count || !_known[at].Key.Equals(key)) at = Find(key);
        if (at < 0)
        {
            value = default;
            return false;
        }

        _expected = at + 1;
        ref var known = ref _known[at];
        known.IsUsed = true;
        value = known.Value;
        return true;
    }

    /// <param name="key">A key that is not in the cache yet.</param>
    public void Add(TKey key, TValue value)
    {
        if (Count == _known.Length) Resize(Math.Max(_known.Length * 2, SizeAtFirst));
        ref var bucket = ref GetBucket(key);
        _known[Count] = new Known { Key = key, Value = value, Next = bucket, IsUsed = true };
        Count++;
        bucket = Count;
        _expected = Count;
    }

    public virtual void Clear()
    {
        _known = [];
        _buckets = [];
        Count = 0;
        _expected = 0;
    }

    /// <summary>Evicts a part of the entries if the cache is full, by the rule of <see cref="Eviction"/>.</summary>
    /// <returns>The number of evicted entries.</returns>
    internal int MakeRoom(int countMax)
    {
        if (Count < countMax) return 0;
        var choice = Eviction.Choose(Count);
        var kept = 0;
        for (var i = 0; i < Count; i++)
            if (!Eviction.IsChosen(i, choice)) _known[kept++] = _known[i];
        return Truncate(kept, _known.Length);
    }

    /// <summary>Evicts the entries that nobody has used for a while, so that the size follows the keys in use instead
    /// of growing to its limit. Call it once per batch.</summary>
    /// <returns>The number of evicted entries.</returns>
    internal int EvictUnused(TimeProvider time)
    {
        if (Count < SweptCountMin) return 0;
        _sweptAt ??= time.GetTimestamp();
        if (time.GetElapsedTime(_sweptAt.Value) < SweepInterval) return 0;
        _sweptAt = time.GetTimestamp();
        var kept = 0;
        for (var i = 0; i < Count; i++)
            if (_known[i].IsUsed) _known[kept++] = _known[i] with { IsUsed = false };
        return Truncate(kept, Math.Min(_known.Length, Math.Max(2 * kept, SizeAtFirst)));
    }

    private int Truncate(int count, int capacity)
    {
        var evicted = Count - count;
        if (evicted == 0) return 0;
        Array.Clear(_known, count, evicted);
        Count = count;
        Resize(capacity);
        return evicted;
    }

    private int Find(TKey key)
    {
        if (Count == 0) return -1;
        var at = GetBucket(key) - 1;
        while (at >= 0 && !_known[at].Key.Equals(key)) at = _known[at].Next - 1;
        return at;
    }

    private ref int GetBucket(TKey key) => ref _buckets[key.GetHashCode() & (_buckets.Length - 1)];

    private void Resize(int capacity)
    {
        Array.Resize(ref _known, capacity);
        _buckets = new int[BitOperations.RoundUpToPowerOf2((uint)capacity)];
        for (var i = 0; i < Count; i++)
        {
            ref var bucket = ref GetBucket(_known[i].Key);
            _known[i].Next = bucket;
            bucket = i + 1;
        }
    }

    private struct Known
    {
        public TKey Key;
        public TValue Value;
        public int Next; // 1 + the index of the next entry in the same bucket, or 0 if there is none
        public bool IsUsed; // since the last search for unused entries
    }
}
