using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Fragments;

/// <summary>The samples of a batch that go to the same builder, and thus have the same tenant and partition.</summary>
/// <param name="Series">The final labels of each sample of the batch.</param>
/// <param name="Targets">For each sample of the batch, the index of its builder.</param>
internal readonly ref struct SampleSelection(
    SampleBatch batch, ReadOnlySpan<LabelSet> series, ReadOnlySpan<int> targets, int target)
{
    public SampleBatch Batch { get; } = batch;

    public ReadOnlySpan<LabelSet> Series { get; } = series;

    public bool Has(int index) => _targets[index] == target;

    private readonly ReadOnlySpan<int> _targets = targets;
}

/// <summary>Encodes samples as pieces of a remote-write request. Samples of one series that follow each other share its
/// labels.</summary>
internal static class SampleEncoder
{
    /// <summary>The maximum size of a piece. A single larger sample still gets a piece of its own.</summary>
    public const int PartBytesMax = 256 * 1024;

    // The most bytes before a series in protobuf: a tag, and a length of up to 5 bytes.
    private const int HeaderBytesMax = 6;

    private const int BufferBytesMin = 16 * 1024;

    /// <summary>Encodes as many samples as fit into one piece, starting at <paramref name="next"/>.</summary>
    /// <param name="next">The index of the first sample to encode. It is advanced past the encoded samples.</param>
    /// <returns>Null if no sample is left.</returns>
    public static EncodedPart? TryEncode(in SampleSelection samples, bool withExemplars, int countMax, ref int next)
    {
        var (used, count) = (0, 0);
        var (oldest, newest) = (long.MaxValue, long.MinValue);
        byte[] buffer = [];
        ReadOnlySpan<Label> lastLabels = [];
        Range lastFields = default; // the previous series' encoded labels; not a span, as the buffer can be replaced
        while (next < samples.Batch.Count && count < countMax)
        {
            if (!samples.Has(next))
            {
                next++;
                continue;
            }

            var labels = samples.Series[next];
            var room = PartBytesMax - used - HeaderBytesMax - labels.SeriesBytes;
            var (end, run, bytes) = Measure(samples, withExemplars, next, countMax - count, count == 0, room);
            if (run == 0) break;
            Reserve(ref buffer, used, HeaderBytesMax + labels.SeriesBytes + bytes);
            var previous = new WrittenLabels(lastLabels, buffer.AsSpan(lastFields));
            used += WriteRequestWriter.WriteSeriesHeader(buffer.AsSpan(used), labels, bytes, previous);
            lastLabels = labels.Labels;
            lastFields = (used - labels.SeriesBytes)..used;
            for (; next < end; next++)
            {
                if (!samples.Has(next)) continue;
                ref readonly var sample = ref samples.Batch[next];
                used += Write(buffer.AsSpan(used), samples.Batch, sample, withExemplars);
                oldest = Math.Min(oldest, sample.Timestamp);
                newest = Math.Max(newest, sample.Timestamp);
            }

            count += run;
        }

        if (count == 0) return null;
        return new EncodedPart(buffer, new FragmentFacts(
            used, count, used, oldest * UnixNanoseconds.PerMillisecond, newest * UnixNanoseconds.PerMillisecond));
    }

    /// <summary>Measures the run of consecutive samples of one series that fits into the remaining room.</summary>
    /// <param name="always">If true, the first sample is included whatever its size.</param>
    private static (int End, int Count, int Bytes) Measure(
        in SampleSelection samples, bool withExemplars, int first, int countMax, bool always, int room)
    {
        var (count, bytes) = (0, 0);
        var index = first;
        for (; index < samples.Batch.Count && count < countMax; index++)
        {
            if (!samples.Has(index)) continue;
            if (!ReferenceEquals(samples.Series[index], samples.Series[first])) break;
            var added = BytesOf(samples.Batch, samples.Batch[index], withExemplars);
            if (bytes + added > room && !(always && count == 0)) break;
            bytes += added;
            count++;
        }

        return (index, count, bytes);
    }

    private static int BytesOf(SampleBatch batch, in Sample sample, bool withExemplars) =>
        (sample.HasValue ? WriteRequestWriter.SampleBytes(sample.Timestamp, sample.Value) : 0)
        + WireOf(batch, sample, withExemplars).Length;

    private static int Write(Span<byte> destination, SampleBatch batch, in Sample sample, bool withExemplars)
    {
        var written = sample.HasValue
            ? WriteRequestWriter.WriteSample(destination, sample.Timestamp, sample.Value) : 0;
        var wire = WireOf(batch, sample, withExemplars);
        wire.CopyTo(destination[written..]);
        return written + wire.Length;
    }

    /// <summary>Returns the pre-encoded histogram and exemplars of a sample. The histogram comes first, so exemplars
    /// can be cut off.</summary>
    private static ReadOnlySpan<byte> WireOf(SampleBatch batch, in Sample sample, bool withExemplars)
    {
        if (sample.WireLength == 0 || (!withExemplars && !sample.IsHistogram)) return default;
        var wire = batch.Wire(sample);
        if (withExemplars) return wire;
        var fields = new FieldReader(wire);
        fields.TryRead();
        return wire[..fields.Offset];
    }

    private static void Reserve(ref byte[] buffer, int used, int bytes)
    {
        if (buffer.Length - used >= bytes) return;
        var grown = BufferPool.Rent(Math.Max(Math.Max(buffer.Length * 2, used + bytes), BufferBytesMin));
        buffer.AsSpan(0, used).CopyTo(grown);
        if (buffer.Length > 0) BufferPool.Return(buffer);
        buffer = grown;
    }
}
