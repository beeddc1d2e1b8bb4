using System.IO.Hashing;
using System.Numerics;
using Weir.Protocol.Batches;

namespace Weir.Routing.Pipeline.Scraping;

/// <summary>What is known of a series that a target has exposed.</summary>
internal struct KnownSeries
{
    /// <summary>Of the bytes with which a page begins the line of the series.</summary>
    public UInt128 Hash;

    /// <summary>The next series with the same bucket; -1 at the end.</summary>
    public int Next;

    /// <summary>The series that had the same labels first, in another order; its own place where there is
    /// none.</summary>
    public int First;

    /// <summary>With the target's labels; null until they are made.</summary>
    public LabelSet? Labels;

    /// <summary>Number of the scrape that had it last.</summary>
    public int Scrape;

    /// <summary>Of the exemplars that were sent last.</summary>
    public ulong Exemplars;

    /// <summary>It was sent, and not marked stale since.</summary>
    public bool IsLive;
}

/// <summary>The series of one target. A 128-bit hash stands for the text of a series, which would take a quarter of its
/// memory.</summary>
/// <seealso href="docs/decisions/0024-samples.md"/>
internal sealed class SeriesTable
{
    private const int SeriesAtFirst = 64;

    // A page must not be able to choose series that share a bucket or a hash.
    private readonly long _seed = Random.Shared.NextInt64();
    private KnownSeries[] _series = new KnownSeries[SeriesAtFirst];
    private int[] _buckets = NewBuckets(SeriesAtFirst);
    private int _expected; // a page has its series in the same order each time

    public int Count { get; private set; }

    public Span<KnownSeries> All => _series.AsSpan(0, Count);

    /// <summary>Finds a series, or adds it without labels.</summary>
    /// <returns>Its place in <see cref="All"/>, which holds until <see cref="Compact"/>.</returns>
    public int Find(ReadOnlySpan<byte> text)
    {
        var hash = XxHash128.HashToUInt128(text, _seed);
        var at = _expected < Count && _series[_expected].Hash == hash ? _expected : FindOrAdd(hash);
        _expected = at + 1;
        return at;
    }

    /// <summary>Forgets what no scrape since <paramref name="oldest"/> has had.</summary>
    public void Compact(int oldest)
    {
        var before = All;
        Count = 0;
        _series = new KnownSeries[SeriesAtFirst];
        _buckets = NewBuckets(SeriesAtFirst);
        foreach (ref readonly var known in before)
        {
            if (known.Scrape < oldest) continue; // nor has a series any that is there in another order
            var at = Add(known.Hash); // before the array is taken: it may grow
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
