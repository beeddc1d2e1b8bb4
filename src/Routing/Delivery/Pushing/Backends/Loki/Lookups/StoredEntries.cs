using System.Globalization;
using System.Text.Json;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;

/// <param name="Timestamp">Nanoseconds since the Unix epoch.</param>
/// <param name="Metadata">The structured metadata; empty if the response lists it among the labels.</param>
internal readonly record struct StoredEntry(
    long Timestamp, string Line, IReadOnlyDictionary<string, string> Metadata);

/// <summary>The entries that a query returned for one stream, or for one stream and set of metadata.</summary>
internal sealed record StoredStream(IReadOnlyDictionary<string, string> Labels, IReadOnlyList<StoredEntry> Entries);

/// <summary>A page of entries, read from the JSON of <c>query_range</c>.</summary>
/// <param name="IsCategorized">Whether structured metadata is listed with each entry, instead of among the
/// labels.</param>
internal sealed record StoredEntries(IReadOnlyList<StoredStream> Streams, bool IsCategorized)
{
    // The JSON depth limit: data > result > stream > values > value > metadata, plus room for newer versions.
    private const int DepthMax = 16;

    private const string Categorized = "categorize-labels";

    private static readonly IReadOnlyDictionary<string, string> NoMetadata = new Dictionary<string, string>();

    public int Count => Streams.Sum(stream => stream.Entries.Count);

    /// <summary>The newest timestamp, in Unix nanoseconds.</summary>
    public long Until => Streams.SelectMany(stream => stream.Entries).Max(entry => entry.Timestamp);

    /// <returns>Null if the JSON is not a Loki response to a log query.</returns>
    public static StoredEntries? Read(ReadOnlyMemory<byte> json)
    {
        try
        {
            using var document = JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = DepthMax });
            return Read(document.RootElement);
        }
        // JsonElement throws InvalidOperationException for an element of an unexpected type, or a string with half a
        // surrogate pair.
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException
            or FormatException or KeyNotFoundException)
        {
            return null;
        }
    }

    private static StoredEntries? Read(JsonElement root)
    {
        var data = root.GetProperty("data");
        if (root.GetProperty("status").GetString() != "success"
            || data.GetProperty("resultType").GetString() != "streams") return null;
        var isCategorized = data.TryGetProperty("encodingFlags", out var flags)
            && flags.ValueKind == JsonValueKind.Array
            && flags.EnumerateArray().Any(flag => flag.ValueEquals(Categorized));
        var streams = new List<StoredStream>();
        foreach (var element in data.GetProperty("result").EnumerateArray())
        {
            var labels = Texts(element.GetProperty("stream"));
            streams.Add(new StoredStream(
                labels, [.. element.GetProperty("values").EnumerateArray().Select(value => Entry(value))]));
        }

        return new StoredEntries(streams, isCategorized);
    }

    private static StoredEntry Entry(JsonElement value)
    {
        if (value.GetArrayLength() < 2 || !long.TryParse(
            value[0].GetString(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var timestamp))
            throw new FormatException("an entry without a timestamp");
        var line = value[1].GetString() ?? throw new FormatException("a line that is not a string");
        var hasMetadata = value.GetArrayLength() > 2
            && value[2].TryGetProperty("structuredMetadata", out _);
        return new StoredEntry(
            timestamp, line, hasMetadata ? Texts(value[2].GetProperty("structuredMetadata")) : NoMetadata);
    }

    private static Dictionary<string, string> Texts(JsonElement element)
    {
        var texts = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var property in element.EnumerateObject())
            texts[property.Name] = property.Value.GetString() ?? throw new FormatException(
                "a label that is not a string");
        return texts;
    }
}
