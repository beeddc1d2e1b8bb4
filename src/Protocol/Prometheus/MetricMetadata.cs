using System.Text.Unicode;

namespace Weir.Protocol.Prometheus;

/// <summary>Encodes the type, help and unit of a metric as remote write 1.0's <c>MetricMetadata</c>, which a
/// <c>WriteRequest</c> carries beside its series.</summary>
public static class MetricMetadata
{
    internal const int TypeField = 1;
    internal const int NameField = 2;
    internal const int HelpField = 4;
    internal const int UnitField = 5;

    /// <summary>Passes the metadata of a scraped metric to the sink.</summary>
    /// <param name="format">Determines which escapes the name and the help text contain.</param>
    internal static void Send(
        ISampleSink sink, PageScratch scratch, ReadOnlySpan<byte> name, MetricType type, ReadOnlySpan<byte> help,
        ReadOnlySpan<byte> unit, ExpositionFormat format)
    {
        // Skip metadata with invalid UTF-8, which would get the whole push rejected.
        if (!Utf8.IsValid(name) || !Utf8.IsValid(unit)) return;
        if (!Utf8.IsValid(help)) help = default;
        var message = scratch.Message;
        message.Clear();
        if (type != MetricType.Unknown) message.Number(TypeField, (ulong)type); // MetricType has remote write's numbers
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
