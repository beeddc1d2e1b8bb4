using System.Numerics;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;

namespace Weir.Routing.Pipeline.Scraping;

/// <summary>What is known of a series that a target has exposed.</summary>
internal struct KnownSeries
{
    public ulong Hash;
    public int Start;
    public int Length;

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

/// <summary>The series of one target by the bytes with which its pages begin their lines: a known one costs a hash and
/// a comparison.</summary>
internal sealed class SeriesTable
{
    private const int SeriesAtFirst = 64;

    // A page must not be able to choose series that share a bucket.
    private readonly ulong _seed = (ulong)Random.Shared.NextInt64();
    private KnownSeries[] _series = new KnownSeries[SeriesAtFirst];
    private int[] _buckets = NewBuckets(SeriesAtFirst);
    private byte[] _bytes = [];
    private int _used;
    private int _expected; // a page has its series in the same order each time

    public int Count { get; private set; }

    public Span<KnownSeries> All => _series.AsSpan(0, Count);

    /// <summary>The series that followed the last one when they were new; empty where there is none.</summary>
    public ReadOnlySpan<byte> Expected => _expected < Count ? TextOf(_series[_expected]) : default;

    /// <summary>Finds a series, or adds it without labels.</summary>
    /// <returns>Its place in <see cref="All"/>, which holds until <see cref="Compact"/>.</returns>
    public int Find(ReadOnlySpan<byte> text)
    {
        var at = _expected < Count && text.SequenceEqual(TextOf(_series[_expected])) ? _expected : FindByHash(text);
        _expected = at + 1;
        return at;
    }

    /// <summary>Forgets what no scrape since <paramref name="oldest"/> has had.</summary>
    public void Compact(int oldest)
    {
        var (before, bytes) = (All.ToArray(), _bytes);
        (Count, _used, _bytes) = (0, 0, []);
        _series = new KnownSeries[SeriesAtFirst];
        _buckets = NewBuckets(SeriesAtFirst);
        foreach (ref readonly var known in before.AsSpan())
        {
            if (known.Scrape < oldest) continue; // nor has a series any that is there in another order
            var at = Add(bytes.AsSpan(known.Start, known.Length), known.Hash); // before the array is taken: it may grow
            ref var kept = ref _series[at];
            (kept.Labels, kept.Scrape, kept.Exemplars, kept.IsLive) =
                (known.Labels, known.Scrape, known.Exemplars, known.IsLive);
        }
    }

    private int FindByHash(ReadOnlySpan<byte> text)
    {
        var hash = TableHash.Of(text, _seed);
        ref var bucket = ref _buckets[(int)(hash & (ulong)(_buckets.Length - 1))];
        for (var i = bucket; i >= 0; i = _series[i].Next)
        {
            ref var known = ref _series[i];
            if (known.Hash == hash && TextOf(known).SequenceEqual(text)) return i;
        }

        return Add(text, hash);
    }

    private ReadOnlySpan<byte> TextOf(in KnownSeries known) => _bytes.AsSpan(known.Start, known.Length);

    private int Add(ReadOnlySpan<byte> text, ulong hash)
    {
        if (Count == _series.Length) Grow();
        // Doubling would waste up to half of a target's largest array.
        if (_bytes.Length - _used < text.Length)
            Array.Resize(ref _bytes, Math.Max(_used + _used / 4, _used + Math.Max(text.Length, 4096)));
        text.CopyTo(_bytes.AsSpan(_used));
        ref var bucket = ref _buckets[(int)(hash & (ulong)(_buckets.Length - 1))];
        _series[Count] = new KnownSeries
        {
            Hash = hash, Start = _used, Length = text.Length, Next = bucket, First = Count,
        };
        bucket = Count;
        _used += text.Length;
        return Count++;
    }

    private void Grow()
    {
        Array.Resize(ref _series, _series.Length * 2);
        _buckets = NewBuckets((int)BitOperations.RoundUpToPowerOf2((uint)_series.Length));
        for (var i = 0; i < Count; i++)
        {
            ref var bucket = ref _buckets[(int)(_series[i].Hash & (ulong)(_buckets.Length - 1))];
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
