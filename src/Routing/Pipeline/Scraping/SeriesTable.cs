using System.IO.Hashing;
using System.Numerics;
using Weir.Protocol.Batches;

namespace Weir.Routing.Pipeline.Scraping;

/// <summary>The cached state of a series that a target has exposed.</summary>
internal struct KnownSeries
{
    /// <summary>The hash of the series' name and labels, exactly as the target wrote them.</summary>
    public UInt128 Hash;

    /// <summary>The index of the next series in the same bucket, or -1 at the end.</summary>
    public int Next;

    /// <summary>The index of the first series with the same labels, which may have had them in another order. If there
    /// is no earlier one, this series' own index.</summary>
    public int First;

    /// <summary>The final labels, including those of the target. Null until they are built.</summary>
    public LabelSet? Labels;

    /// <summary>The number of the last scrape that contained the series.</summary>
    public int Scrape;

    /// <summary>The hash of the exemplars that were sent last.</summary>
    public ulong Exemplars;

    /// <summary>Whether the series was sent, and has not been marked stale since.</summary>
    public bool IsLive;
}

/// <summary>The series of one target. Each is identified by a 128-bit hash instead of its text, which would take a
/// quarter of the series' memory.</summary>
/// <seealso href="docs/decisions/0024-samples.md"/>
internal sealed class SeriesTable
{
    private const int SeriesAtFirst = 64;

    // The seed is random, so that a target cannot provoke collisions.
    private readonly long _seed = Random.Shared.NextInt64();
    private KnownSeries[] _series = new KnownSeries[SeriesAtFirst];
    private int[] _buckets = NewBuckets(SeriesAtFirst);
    private int _expected; // the index to try first, because a target lists its series in the same order each time

    public int Count { get; private set; }

    public Span<KnownSeries> All => _series.AsSpan(0, Count);

    /// <summary>Finds a series, or adds it without labels.</summary>
    /// <returns>The index of the series in <see cref="All"/>, which is valid until <see cref="Compact"/>.</returns>
    public int Find(ReadOnlySpan<byte> text)
    {
        var hash = XxHash128.HashToUInt128(text, _seed);
        var at = _expected < Count && _series[_expected].Hash == hash ? _expected : FindOrAdd(hash);
        _expected = at + 1;
        return at;
    }

    /// <summary>Removes the series that no scrape since <paramref name="oldest"/> has contained.</summary>
    public void Compact(int oldest)
    {
        var before = All;
        Count = 0;
        _series = new KnownSeries[SeriesAtFirst];
        _buckets = NewBuckets(SeriesAtFirst);
        foreach (ref readonly var known in before)
        {
            if (known.Scrape < oldest) continue; // also drops duplicates that only differ in label order
            var at = Add(known.Hash); // a separate statement, because Add may replace _series
            ref var kept = ref _series[at];
            (kept.Labels, kept.Scrape, kept.Exemplars, kept.IsLive) =
                (known.Labels, known.Scrape, known.Exemplars, known.IsLive);
        }
    }

    private int FindOrAdd(UInt128 hash)
    {
        for (var i = GetBucket(hash); i >= 0; i = _series[i].Next)
            if (_series[i].Hash == hash) return i;
        return Add(hash);
    }

    private ref int GetBucket(UInt128 hash) => ref _buckets[(int)hash & (_buckets.Length - 1)];

    private int Add(UInt128 hash)
    {
        if (Count == _series.Length) Grow();
        ref var bucket = ref GetBucket(hash);
        _series[Count] = new KnownSeries { Hash = hash, Next = bucket, First = Count };
        bucket = Count;
        return Count++;
    }

    private void Grow()
    {
        Array.Resize(ref _series, _series.Length * 2);
        _buckets = NewBuckets((int)BitOperations.RoundUpToPowerOf2((uint)_series.Length));
        for (var i = 0; i < Count; i++)
        {
            ref var bucket = ref GetBucket(_series[i].Hash);
            _series[i].Next = bucket;
            bucket = i;
        }
    }

    private static int[] NewBuckets(int count)
    {
        var buckets = new int[count];
        Array.Fill(buckets, -1);
        return buckets;
    }
}
