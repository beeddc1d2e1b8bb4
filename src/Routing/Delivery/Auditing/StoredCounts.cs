using System.Globalization;
using System.Text.Json;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>The numbers of a metric query, read from the JSON of <c>query_range</c>.</summary>
internal static class StoredCounts
{
    /// <returns>The labels of each series, and its values by Unix time in seconds. Null if the JSON is not a Loki
    /// response to a metric query.</returns>
    public static IReadOnlyList<(IReadOnlyDictionary<string, string> Labels, IReadOnlyDictionary<long, long> Values)>?
        Read(ReadOnlyMemory<byte> json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            var data = document.RootElement.GetProperty("data");
            if (data.GetProperty("resultType").GetString() != "matrix") return null;
            return
            [
                .. data.GetProperty("result").EnumerateArray().Select(series => (
                    (IReadOnlyDictionary<string, string>)series.GetProperty("metric").EnumerateObject()
                        .ToDictionary(label => label.Name, label => label.Value.GetString() ?? ""),
                    (IReadOnlyDictionary<long, long>)series.GetProperty("values").EnumerateArray()
                        .ToDictionary(value => (long)value[0].GetDouble(), value => Number(value[1].GetString())))),
            ];
        }
        // JsonElement throws InvalidOperationException if an element has an unexpected type.
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException
            or FormatException or KeyNotFoundException or ArgumentException)
        {
            return null;
        }
    }

    private static long Number(string? text) => double.TryParse(
        text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        ? (long)number : throw new FormatException("a value that is not a number");
}
