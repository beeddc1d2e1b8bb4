using System.Numerics;
using Weir.Protocol.Checksums;

namespace Weir.Protocol.Prometheus;

/// <summary>A set of distinct byte strings, each with an index that counts from 0 in the order of insertion.</summary>
internal sealed class ByteStringSet
{
    // The seed is random because texts come from targets, which must not be able to provoke hash collisions.
    private readonly ulong _seed = (ulong)Random.Shared.NextInt64();
    private byte[] _bytes = new byte[4096];
    private Entry[] _entries = new Entry[256];
    private int[] _buckets = new int[256]; // 1 + the index of each bucket's first entry; 0 if the bucket is empty
    private int _used;

    public int Count { get; private set; }

    public ReadOnlySpan<byte> this[int place] => _bytes.AsSpan(_entries[place].Start, _entries[place].Length);

    public void Clear()
    {
        Array.Clear(_buckets);
        Count = _used = 0;
    }

    /// <returns>The index of the text, or -1 if it is not in the table.</returns>
    public int Find(ReadOnlySpan<byte> text) => Find(text, TableHash.Of(text, _seed));

    /// <returns>The index of the text, which is added if it was not in the table.</returns>
    public int Add(ReadOnlySpan<byte> text)
    {
        var hash = TableHash.Of(text, _seed);
        var known = Find(text, hash);
        if (known >= 0) return known;
        if (Count == _entries.Length) Grow();
        if (_bytes.Length - _used < text.Length)
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, _used + text.Length));
        text.CopyTo(_bytes.AsSpan(_used));
        _entries[Count] = new Entry(hash, _used, text.Length, 0);
        _used += text.Length;
        Link(Count);
        return Count++;
    }

    private int Find(ReadOnlySpan<byte> text, ulong hash)
    {
        var at = _buckets[hash & (ulong)(_buckets.Length - 1)] - 1;
        while (at >= 0 && !(_entries[at].Hash == hash && this[at].SequenceEqual(text))) at = _entries[at].Next - 1;
        return at;
    }

    private void Grow()
    {
        Array.Resize(ref _entries, _entries.Length * 2);
        _buckets = new int[BitOperations.RoundUpToPowerOf2((uint)_entries.Length)];
        for (var place = 0; place < Count; place++) Link(place);
    }

    private void Link(int place)
    {
        ref var bucket = ref _buckets[_entries[place].Hash & (ulong)(_buckets.Length - 1)];
        _entries[place] = _entries[place] with { Next = bucket };
        bucket = place + 1;
    }

    private readonly record struct Entry(ulong Hash, int Start, int Length, int Next);
}
