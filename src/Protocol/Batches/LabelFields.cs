using System.Buffers;
using System.Text;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Batches;

/// <summary>The labels of a series as remote write sends them: fields of a <c>TimeSeries</c>.</summary>
internal static class LabelFields
{
    public const int LabelsField = 1;
    public const int NameField = 1;
    public const int ValueField = 2;

    /// <summary>Of a label whose three fields each have a length of one byte.</summary>
    private const int ShortTextMax = 123, ShortFramingBytes = 6;

    private const int LengthDelimited = 2;

    public static int Measure(ReadOnlySpan<Label> labels)
    {
        var bytes = 0;
        foreach (var (name, value) in labels) bytes += FieldWriter.Bytes(PairBytes(name, value));
        return bytes;
    }

    /// <summary>Writes labels as fields of a series, in the order given.</summary>
    /// <param name="fields">At least <see cref="Measure"/>.</param>
    /// <returns>Bytes written.</returns>
    public static int Write(ReadOnlySpan<Label> labels, Span<byte> fields)
    {
        var written = 0;
        foreach (var (name, value) in labels)
        {
            if (TryWriteShort(fields[written..], name, value))
            {
                written += ShortFramingBytes + name.Length + value.Length;
                continue;
            }

            written += FieldWriter.WriteTag(fields[written..], LabelsField, PairBytes(name, value));
            written += WriteText(fields[written..], NameField, name);
            written += WriteText(fields[written..], ValueField, value);
        }

        return written;
    }

    /// <summary>Nearly all labels are short ASCII, whose lengths need no measuring.</summary>
    private static bool TryWriteShort(Span<byte> field, string name, string value)
    {
        if (name.Length + value.Length > ShortTextMax) return false;
        field[0] = (LabelsField << 3) | LengthDelimited;
        field[1] = (byte)(name.Length + value.Length + 4);
        return TryWriteAscii(field[2..], NameField, name)
            && TryWriteAscii(field[(4 + name.Length)..], ValueField, value);
    }

    private static bool TryWriteAscii(Span<byte> destination, int field, string text)
    {
        destination[0] = (byte)((field << 3) | LengthDelimited);
        destination[1] = (byte)text.Length;
        return Ascii.FromUtf16(text, destination[2..], out _) == OperationStatus.Done;
    }

    private static int PairBytes(string name, string value) =>
        FieldWriter.Bytes(Encoding.UTF8.GetByteCount(name)) + FieldWriter.Bytes(Encoding.UTF8.GetByteCount(value));

    private static int WriteText(Span<byte> destination, int field, string text)
    {
        var written = FieldWriter.WriteTag(destination, field, Encoding.UTF8.GetByteCount(text));
        return written + Encoding.UTF8.GetBytes(text, destination[written..]);
    }
}
