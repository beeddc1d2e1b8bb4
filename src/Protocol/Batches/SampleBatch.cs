using System.Buffers;
using System.Runtime.CompilerServices;
using Weir.Protocol.Collections;

namespace Weir.Protocol.Batches;

/// <summary>A sample of a batch: one value of one series. Offsets point into the batch's arena.</summary>
public struct Sample
{
    /// <summary>Milliseconds since the Unix epoch.</summary>
    public long Timestamp;

    /// <summary>Unused if the sample is a native histogram.</summary>
    public double Value;

    /// <summary>The labels of the series, with the metric name in <c>__name__</c>.</summary>
    public LabelSet Labels;

    /// <summary>The offset of the sample's native histogram and exemplars, in that order, encoded as fields 4 and 3 of
    /// <c>TimeSeries</c>. There are none if <see cref="WireLength"/> is 0.</summary>
    public int WireStart;
    public int WireLength;

    /// <summary>Whether the sample is a native histogram, which is stored in encoded form. <see cref="Value"/> is then
    /// unused.</summary>
    public bool IsHistogram;

    /// <summary>Whether this entry has only exemplars and no value. Prometheus sends exemplars in this way.</summary>
    public bool IsExemplar;

    /// <summary>Whether <see cref="Value"/> is used.</summary>
    public readonly bool HasValue => !IsHistogram && !IsExemplar;
}

/// <summary>A batch of samples of many series. It is the counterpart of <see cref="LogBatch"/> for metrics.</summary>
/// <remarks>A batch has one owner at a time. Passing it on transfers ownership, and the last owner disposes it. Not
/// thread-safe.</remarks>
public sealed class SampleBatch(int samples = 1024) : IBatch<SampleBatch>
{
    private Sample[] _samples = ArrayPool<Sample>.Shared.Rent(samples);
    private byte[] _bytes = [];
    private byte[] _metadata = [];
    private int _used;
    private int _metadataUsed;
    private int _count;

    /// <inheritdoc/>
    public Checkpoint? Checkpoint { get; set; }

    /// <inheritdoc/>
    public ILossCounter? Losses { get; set; }

    /// <inheritdoc/>
    public string Arrival { get; set; } = LedgerOutcome.Read;

    /// <summary>The part of its scrape that this batch covers. It is set only from the time a <c>series_guard</c> is
    /// configured, as at startup, until every target of the node has been scraped once.</summary>
    internal ScrapePart? StartupPart { get; set; }

    internal ScrapeMark Scrape { get; set; }

    /// <summary>The position of this batch within its scrape. A component that filters samples forwards even an empty
    /// batch, so that later components see the end of the scrape.</summary>
    internal ScrapePosition Position { get; set; }

    /// <summary>Null if the samples were not scraped.</summary>
    internal ScrapeOrigin? Origin { get; set; }

    public int Count => _count;

    /// <inheritdoc/>
    public int BytesHeld => _bytes.Length + _metadata.Length + _samples.Length * Unsafe.SizeOf<Sample>();

    /// <summary>The metadata of the metrics, encoded as repeated field 3 of a <c>WriteRequest</c>.</summary>
    public ReadOnlySpan<byte> Metadata => _metadata.AsSpan(0, _metadataUsed);

    public Span<Sample> Samples => _samples.AsSpan(0, _count);

    public ref Sample this[int index] => ref _samples.AsSpan(0, _count)[index];

    public ReadOnlySpan<byte> Wire(in Sample sample) => _bytes.AsSpan(sample.WireStart, sample.WireLength);

    public ref Sample Add(LabelSet labels, long timestamp, double value)
    {
        if (_count == _samples.Length) GrowSamples();
        ref var sample = ref _samples[_count++];
        sample = new Sample { Labels = labels, Timestamp = timestamp, Value = value };
        return ref sample;
    }

    /// <summary>Copies an exemplar or a native histogram into the arena, for the sample that was added last. Several
    /// attachments are stored consecutively, the histogram first.</summary>
    public void Attach(ReadOnlySpan<byte> wire, bool isHistogram)
    {
        Grow(ref _bytes, _used, wire.Length);
        wire.CopyTo(_bytes.AsSpan(_used));
        ref var sample = ref _samples[_count - 1];
        if (sample.WireLength == 0) sample.WireStart = _used;
        sample.WireLength += wire.Length;
        sample.IsHistogram |= isHistogram;
        _used += wire.Length;
    }

    /// <summary>Adds to <see cref="Metadata"/>.</summary>
    public void Describe(ReadOnlySpan<byte> metadata)
    {
        Grow(ref _metadata, _metadataUsed, metadata.Length);
        metadata.CopyTo(_metadata.AsSpan(_metadataUsed));
        _metadataUsed += metadata.Length;
    }

    /// <summary>Keeps the samples that <paramref name="live"/> lists in ascending order; the others are
    /// dropped.</summary>
    public void Keep(ReadOnlySpan<int> live)
    {
        for (var i = 0; i < live.Length; i++) _samples[i] = _samples[live[i]];
        // Clear the dropped samples, so that the pooled array does not keep their label sets alive.
        _samples.AsSpan(live.Length, _count - live.Length).Clear();
        _count = live.Length;
    }

    /// <inheritdoc/>
    public SampleBatch Copy()
    {
        var copy = new SampleBatch(Math.Max(_count, 1));
        Checkpoint?.Retain();
        copy.Checkpoint = Checkpoint;
        copy.Losses = Losses;
        copy.Scrape = Scrape;
        copy.Position = Position;
        copy.Origin = Origin;
        copy.StartupPart = StartupPart;
        copy.Arrival = Arrival == LedgerOutcome.Read ? LedgerOutcome.Again : Arrival;
        Samples.CopyTo(copy._samples);
        copy._count = _count;
        if (_metadataUsed > 0) copy.Describe(Metadata);
        if (_used == 0) return copy;
        Grow(ref copy._bytes, 0, _used);
        _bytes.AsSpan(0, _used).CopyTo(copy._bytes);
        copy._used = _used;
        return copy;
    }

    public void Dispose()
    {
        if (_samples.Length == 0) return;
        _samples.AsSpan(0, _count).Clear();
        ArrayPool<Sample>.Shared.Return(_samples);
        if (_bytes.Length > 0) BufferPool.Return(_bytes);
        if (_metadata.Length > 0) BufferPool.Return(_metadata);
        _samples = [];
        _bytes = _metadata = [];
        _used = _metadataUsed = _count = 0;
        Checkpoint?.Release();
        Checkpoint = null;
    }

    private void GrowSamples()
    {
        var grown = ArrayPool<Sample>.Shared.Rent(_samples.Length * 2);
        _samples.AsSpan(0, _count).CopyTo(grown);
        ArrayPool<Sample>.Shared.Return(_samples, clearArray: true);
        _samples = grown;
    }

    private static void Grow(ref byte[] arena, int used, int bytes)
    {
        if (arena.Length - used >= bytes) return;
        var grown = BufferPool.Rent(Math.Max(arena.Length * 2, used + bytes));
        arena.AsSpan(0, used).CopyTo(grown);
        if (arena.Length > 0) BufferPool.Return(arena);
        arena = grown;
    }
}
