using System.Numerics;

namespace Weir.Protocol.Batches;

/// <summary>Maps label sets to values. A source sends its series in the same order each time, so a lookup first tries
/// the set that followed the previous one, without hashing.</summary>
/// <remarks>Not thread-safe. The caller must limit the size of the table.</remarks>
public sealed class LabelSetTable<TValue>
{
    private const int SizeAtFirst = 16;

    private Known[] _known = [];
    private int[] _buckets = []; // 1 + the index of each bucket's first set; 0 if the bucket is empty
    private int _expected;
    private int _ended;

    public int Count { get; private set; }

    /// <summary>Whether the staleness markers outnumber half of the table's series, in which case the caller should
    /// clear the table.</summary>
    internal bool IsMostlyEnded => _ended > Count / 2;

    public bool TryGet(LabelSet labels, out TValue? value)
    {
        var at = _expected;
        if (at >= Count || !ReferenceEquals(_known[at].Labels, labels)) at = Find(labels);
        if (at < 0)
        {
            value = default;
            return false;
        }

        _expected = at + 1;
        value = _known[at].Value;
        return true;
    }

    /// <param name="labels">A set that is not in the table yet.</param>
    public void Add(LabelSet labels, TValue value)
    {
        if (Count == _known.Length) Grow();
        ref var bucket = ref BucketOf(labels);
        _known[Count] = new Known(labels, value, bucket);
        bucket = _expected = ++Count;
    }

    public void Clear()
    {
        (_known, _buckets) = ([], []);
        Count = _expected = _ended = 0;
    }

    /// <summary>Records that a series has ended with a staleness marker. See <see cref="IsMostlyEnded"/>.</summary>
    internal void NoteEnded() => _ended++;

    private int Find(LabelSet labels)
    {
        if (Count == 0) return -1;
        var at = BucketOf(labels) - 1;
        while (at >= 0 && !_known[at].Labels.Equals(labels)) at = _known[at].Next - 1;
        return at;
    }

    private ref int BucketOf(LabelSet labels) => ref _buckets[(int)(labels.Hash & (ulong)(_buckets.Length - 1))];

    private void Grow()
    {
        Array.Resize(ref _known, Math.Max(_known.Length * 2, SizeAtFirst));
        _buckets = new int[BitOperations.RoundUpToPowerOf2((uint)_known.Length)];
        for (var i = 0; i < Count; i++)
        {
            ref var bucket = ref BucketOf(_known[i].Labels);
            _known[i] = _known[i] with { Next = bucket };
            bucket = i + 1;
        }
    }

    /// <param name="Next">1 + the index of the next set in the same bucket, or 0 if there is none.</param>
    private readonly record struct Known(LabelSet Labels, TValue Value, int Next);
}
