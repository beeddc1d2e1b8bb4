using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>Writes a remote-write 1.0 <c>WriteRequest</c> field by field into the caller's memory, without
/// allocating.</summary>
/// <remarks>The length of a series precedes its samples. So the caller first adds up <see cref="SampleBytes"/>, then
/// calls <see cref="WriteSeriesHeader"/>, and then writes each sample directly after it. Concatenated requests form one
/// valid request, in which the same series may occur several times, with its samples in time order.</remarks>
/// <seealso href="docs/formats/fragment.md"/>
public static class WriteRequestWriter
{
    internal const int SeriesField = 1;
    internal const int MetadataField = 3; // a field of the request, like SeriesField
    internal const int SamplesField = 2;
    internal const int ExemplarsField = 3;
    internal const int HistogramsField = 4;
    internal const int ValueField = 1;
    internal const int TimestampField = 2;

    /// <summary>Bytes of one sample as a field of its series, tag and length included.</summary>
    /// <param name="timestamp">Milliseconds since the Unix epoch.</param>
    public static int SampleBytes(long timestamp, double value) =>
        FieldWriter.Bytes(SampleContentBytes(timestamp, value));

    /// <summary>Writes the header that precedes the samples of a series.</summary>
    /// <param name="destination">Has room for the tag, the length and the labels.</param>
    /// <param name="labels">The encoded labels, as in <see cref="LabelSet.Series"/>.</param>
    /// <param name="samplesBytes">The sum of <see cref="SampleBytes"/>, plus the size of the series' histograms and
    /// exemplars.</param>
    /// <returns>Bytes written.</returns>
    public static int WriteSeriesHeader(Span<byte> destination, ReadOnlySpan<byte> labels, int samplesBytes)
    {
        var written = FieldWriter.WriteTag(destination, SeriesField, labels.Length + samplesBytes);
        labels.CopyTo(destination[written..]);
        return written + labels.Length;
    }

    /// <summary>Writes the header that precedes the samples of a series, encoding the labels directly into the
    /// destination.</summary>
    /// <returns>Bytes written.</returns>
    internal static int WriteSeriesHeader(
        Span<byte> destination, LabelSet labels, int samplesBytes, WrittenLabels previous)
    {
        var written = FieldWriter.WriteTag(destination, SeriesField, labels.SeriesBytes + samplesBytes);
        return written + LabelFields.Write(labels.Labels, destination[written..], previous);
    }

    /// <summary>Writes one sample as a field of its series.</summary>
    /// <param name="destination">At least <see cref="SampleBytes"/>.</param>
    /// <param name="timestamp">Milliseconds since the Unix epoch.</param>
    /// <param name="value">Its exact bits are written, so that a staleness marker is preserved.</param>
    /// <returns>Bytes written.</returns>
    public static int WriteSample(Span<byte> destination, long timestamp, double value)
    {
        var written = FieldWriter.WriteTag(destination, SamplesField, SampleContentBytes(timestamp, value));
        var bits = BitConverter.DoubleToUInt64Bits(value);
        if (bits != 0)
        {
            destination[written++] = ValueField << 3 | (int)WireType.Fixed64;
            BitConverter.TryWriteBytes(destination[written..], bits);
            written += sizeof(ulong);
        }

        if (timestamp == 0) return written;
        destination[written++] = TimestampField << 3 | (int)WireType.Varint;
        return written + Varint.Write(destination[written..], (ulong)timestamp);
    }

    private static int SampleContentBytes(long timestamp, double value) =>
        (BitConverter.DoubleToUInt64Bits(value) == 0 ? 0 : FieldWriter.TagBytes + sizeof(ulong))
        + (timestamp == 0 ? 0 : FieldWriter.TagBytes + Varint.Bytes((ulong)timestamp));
}
