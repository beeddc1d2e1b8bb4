using System.Text;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Batches;

/// <summary>The labels of a series together with their protobuf encoding, so that the next series can copy the labels
/// that it shares.</summary>
internal readonly ref struct WrittenLabels(ReadOnlySpan<Label> labels, ReadOnlySpan<byte> fields)
{
    public ReadOnlySpan<Label> Labels { get; } = labels;

    public ReadOnlySpan<byte> Fields { get; } = fields;
}

/// <summary>Encodes the labels of a series for remote write, as fields of a <c>TimeSeries</c>.</summary>
internal static class LabelFields
{
    public const int LabelsField = 1;
    public const int NameField = 1;
    public const int ValueField = 2;

    /// <summary>The largest length that is encoded as a one-byte varint.</summary>
    private const int ShortLengthMax = 127;

    public static int Measure(ReadOnlySpan<Label> labels)
    {
        var bytes = 0;
        foreach (var (name, value) in labels)
            bytes += FieldWriter.Bytes(PairBytes(Encoding.UTF8.GetByteCount(name), Encoding.UTF8.GetByteCount(value)));
        return bytes;
    }

    /// <summary>Writes labels as fields of a series, in the order given.</summary>
    /// <param name="fields">The output buffer, with at least the size that <see cref="Measure"/> returns.</param>
    /// <param name="previous">The labels of the previous series. Neighbouring series mostly differ in one label, so the
    /// other labels are copied from here.</param>
    /// <returns>Bytes written.</returns>
    public static int Write(ReadOnlySpan<Label> labels, Span<byte> fields, WrittenLabels previous = default)
    {
        var written = 0;
        var earlier = previous.Fields;
        var same = 0; // the length of the unchanged labels at the start of `earlier`, which are yet to be copied
        for (var i = 0; i < labels.Length; i++)
        {
            var (name, value) = labels[i];
            var isComparable = same < earlier.Length && earlier[same + 1] <= ShortLengthMax;
            var end = isComparable ? same + 2 + earlier[same + 1] : earlier.Length;
            if (isComparable && ReferenceEquals(value, previous.Labels[i].Value)
                && ReferenceEquals(name, previous.Labels[i].Name))
            {
                same = end;
                continue;
            }

            earlier[..same].CopyTo(fields[written..]);
            written += same + WriteLabel(fields[(written + same)..], name, value);
            earlier = earlier[end..];
            same = 0;
        }

        earlier[..same].CopyTo(fields[written..]);
        return written + same;
    }

    private static int WriteLabel(Span<byte> field, string name, string value)
    {
        var nameBytes = Encoding.UTF8.GetByteCount(name);
        var valueBytes = Encoding.UTF8.GetByteCount(value);
        var written = FieldWriter.WriteTag(field, LabelsField, PairBytes(nameBytes, valueBytes));
        written += FieldWriter.WriteTag(field[written..], NameField, nameBytes);
        written += Encoding.UTF8.GetBytes(name, field[written..]);
        written += FieldWriter.WriteTag(field[written..], ValueField, valueBytes);
        return written + Encoding.UTF8.GetBytes(value, field[written..]);
    }

    private static int PairBytes(int nameBytes, int valueBytes) =>
        FieldWriter.Bytes(nameBytes) + FieldWriter.Bytes(valueBytes);
}
