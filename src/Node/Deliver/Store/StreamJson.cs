using System.Globalization;
using System.Text.Json;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>Writes entries in the JSON format of Loki's query API.</summary>
internal static class StreamJson
{
    /// <summary>A long line is written in segments, because the writer reserves up to 18 bytes for each character of a
    /// call.</summary>
    private const int SegmentChars = 16 * 1024;

    /// <summary>Writes entries of one stream as an element of a <c>streams</c> result.</summary>
    /// <param name="isCategorized">Whether metadata and extracted labels are written with each line, instead of with
    /// the stream.</param>
    public static void Write(Utf8JsonWriter json, IEnumerable<FoundEntry> entries, bool isCategorized = false)
    {
        json.WriteStartObject();
        var isFirst = true;
        foreach (var entry in entries)
        {
            if (isFirst)
            {
                LokiAnswer.WriteLabels(json, "stream",
                    isCategorized ? LabelsOf(entry, Category.Stream) : entry.Labels);
                json.WriteStartArray("values");
                isFirst = false;
            }

            json.WriteStartArray();
            json.WriteStringValue(entry.Timestamp.ToString(CultureInfo.InvariantCulture));
            WriteLine(json, entry.Line);
            if (isCategorized)
            {
                json.WriteStartObject();
                LokiAnswer.WriteLabels(json, "structuredMetadata", LabelsOf(entry, Category.Metadata));
                LokiAnswer.WriteLabels(json, "parsed", LabelsOf(entry, Category.Parsed));
                json.WriteEndObject();
            }

            json.WriteEndArray();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    private static void WriteLine(Utf8JsonWriter json, ReadOnlySpan<char> line)
    {
        for (; line.Length > SegmentChars; line = line[SegmentChars..])
            json.WriteStringValueSegment(line[..SegmentChars], isFinalSegment: false);
        json.WriteStringValueSegment(line, isFinalSegment: true);
    }

    private static Dictionary<string, string> LabelsOf(FoundEntry entry, Category category) => entry.Labels
        .Where(label => CategoryOf(entry, label.Key, label.Value) == category)
        .ToDictionary(label => label.Key, label => label.Value, StringComparer.Ordinal);

    private static Category CategoryOf(FoundEntry entry, string name, string value) =>
        entry.Stream!.TryGet(name, out var own) && own == value ? Category.Stream
        : entry.Metadata.Any(one => one.Value == value && LogPipeline.NameMetadata(entry.Stream!, one.Name) == name)
            ? Category.Metadata
        : Category.Parsed;

    private enum Category : byte { Stream, Metadata, Parsed }
}
