using System.Text.Unicode;

namespace Weir.Protocol.Prometheus;

/// <summary>Type, help and unit of a metric as remote write 1.0 has them: <c>MetricMetadata</c>, beside the series of a
/// <c>WriteRequest</c>.</summary>
public static class MetricMetadata
{
    internal const int TypeField = 1;
    internal const int NameField = 2;
    internal const int HelpField = 4;
    internal const int UnitField = 5;

    /// <summary>Hands the sink what a page says of a metric.</summary>
    /// <param name="format">Says which escapes the name and the help have.</param>
    internal static void Send(
        ISampleSink sink, PageScratch scratch, ReadOnlySpan<byte> name, MetricType type, ReadOnlySpan<byte> help,
        ReadOnlySpan<byte> unit, ExpositionFormat format)
    {
        // A text that is not UTF-8 would have the whole push refused.
        if (!Utf8.IsValid(name) || !Utf8.IsValid(unit)) return;
        if (!Utf8.IsValid(help)) help = default;
        var message = scratch.Message;
        message.Clear();
        if (type != MetricType.Unknown) message.Number(TypeField, (ulong)type); // both count alike
        if (format == ExpositionFormat.Protobuf)
        {
            message.Bytes(NameField, name);
            if (!help.IsEmpty) message.Bytes(HelpField, help);
        }
        else
        {
            PageEscapes.Write(message, NameField, name);
            if (!help.IsEmpty)
                PageEscapes.Write(message, HelpField, help, hasQuotes: format == ExpositionFormat.OpenMetrics);
        }

        if (!unit.IsEmpty) message.Bytes(UnitField, unit);
        scratch.Part.Clear();
        scratch.Part.Bytes(WriteRequestWriter.MetadataField, message.Written);
        sink.Describe(scratch.Part.Written);
    }
}
