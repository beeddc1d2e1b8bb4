using System.Buffers;
using System.Globalization;
using System.Text;
using Weir.Protocol.Batches;

namespace Weir.Protocol.Prometheus;

/// <summary>Formats series and samples as readable text.</summary>
public static class SeriesText
{
    /// <summary>Formats a series, such as <c>up{job="node"}</c>.</summary>
    /// <param name="labels">Encoded labels from <see cref="WriteRequestReader.Labels"/>.</param>
    public static string Of(ReadOnlySpan<byte> labels)
    {
        var pairs = new List<Label>();
        var reader = new SeriesLabelReader(labels);
        while (reader.Read())
            pairs.Add(new Label(Encoding.UTF8.GetString(reader.Name), Encoding.UTF8.GetString(reader.Value)));
        return Of([.. pairs]);
    }

    /// <inheritdoc cref="Of(ReadOnlySpan{byte})"/>
    public static string Of(Label[] labels)
    {
        var text = new ArrayBufferWriter<byte>();
        LabelText.Write(Array.FindAll(labels, label => label.Name != SeriesLabels.Name), text);
        var name = Array.Find(labels, label => label.Name == SeriesLabels.Name).Value;
        return text.WrittenCount == "{}".Length && name is not null
            ? name : name + Encoding.UTF8.GetString(text.WrittenSpan);
    }

    /// <summary>Formats the value of a sample. Returns "histogram" for a native histogram.</summary>
    public static string ValueOf(WriteToken token, double value) =>
        token == WriteToken.Histogram ? "histogram" : value.ToString("R", CultureInfo.InvariantCulture);
}
