using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Parses one remote write request into batches. A malformed request is rejected as a whole.</summary>
/// <param name="share">Grows with the batches and their new series.</param>
internal sealed class PushedSamples(PushedSeries known, PushShare share)
{
    private const int BatchSamplesMax = 8192;
    private const int FirstSamples = 64;
    private const int ExemplarsField = 3;
    private const int HistogramsField = 4;

    /// <summary>The last field number of a <c>WriteRequest</c>. The fields of version 2 have higher numbers.</summary>
    private const int MetadataField = 3;

    private readonly List<SampleBatch> _batches = [];
    private byte[] _wire = [];
    private long _labelBytes;

    public IReadOnlyList<SampleBatch> Batches => _batches;

    /// <summary>Memory that the batches take.</summary>
    public long BytesHeld => _labelBytes + _batches.Sum(batch => (long)batch.BytesHeld);

    public int Samples { get; private set; }

    public int Histograms { get; private set; }

    public int Exemplars { get; private set; }

    public bool HasUnknownFields { get; private set; }

    /// <param name="request">A <c>WriteRequest</c>.</param>
    /// <exception cref="PushException">The request is malformed. None of its samples are kept.</exception>
    public void Read(ReadOnlySpan<byte> request)
    {
        lock (known.Gate)
        {
            known.EvictUnused();
            ReadSeries(request);
        }
    }

    public void Discard()
    {
        foreach (var batch in _batches) batch.Dispose();
        _batches.Clear();
    }

    private void ReadSeries(ReadOnlySpan<byte> request)
    {
        LabelSet series = null!; // set by the first token, which is always a series
        var isFirst = true; // the current series has no sample yet
        var reader = new WriteRequestReader(request);
        while (true)
        {
            var token = reader.Read();
            switch (token)
            {
                case WriteToken.Series:
                    series = GetSeries(reader.Labels);
                    isFirst = true;
                    break;
                case WriteToken.Sample:
                    Next().Add(series, reader.Timestamp, reader.Value);
                    Samples++;
                    isFirst = false;
                    break;
                case WriteToken.Histogram:
                    Next().Add(series, reader.Timestamp, 0);
                    Attach(HistogramsField, reader.Content, isHistogram: true);
                    Histograms++;
                    isFirst = false;
                    break;
                case WriteToken.Exemplar:
                    if (isFirst) Next().Add(series, reader.Timestamp, 0).IsExemplar = true;
                    isFirst = false;
                    Attach(ExemplarsField, reader.Content, isHistogram: false);
                    Exemplars++;
                    break;
                case WriteToken.Fault:
                    Discard();
                    throw new PushException($"{reader.Fault} at byte {reader.Offset} of the write request");
                case WriteToken.End:
                    HasUnknownFields = _batches.Count == 0 && UnknownFields.AreIn(request, MetadataField);
                    return;
            }
        }
    }

    private LabelSet GetSeries(ReadOnlySpan<byte> labels)
    {
        // The cache has the labels once as bytes, and once as UTF-16.
        if (labels.Length > LogBatch.ArenaDefault) share.Foresee(labels.Length * (3L + MemoryCosts.LargeEntryByte));
        var series = known.GetOrAdd(labels, out var isNew);
        if (!isNew) return series;

        var bytes = series.EstimateBytes();
        _labelBytes += bytes;
        share.Add(bytes);
        return series;
    }

    private SampleBatch Next()
    {
        if (_batches.Count == 0)
        {
            _batches.Add(new SampleBatch(FirstSamples));
        }
        else if (_batches[^1].Count >= BatchSamplesMax)
        {
            share.Add(_batches[^1].BytesHeld);
            _batches.Add(new SampleBatch(BatchSamplesMax));
        }

        return _batches[^1];
    }

    private void Attach(int field, ReadOnlySpan<byte> content, bool isHistogram)
    {
        var bytes = FieldWriter.Bytes(content.Length);
        if (_wire.Length < bytes) _wire = new byte[bytes * 2];
        _batches[^1].Attach(_wire.AsSpan(0, FieldWriter.Write(_wire, field, content)), isHistogram);
    }
}
