using System.Text.Json;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Deliver.Store;

/// <summary>A series in the result of a metric query: its labels, and its value at each step.</summary>
/// <param name="Values">One value for each step; NaN where there is none.</param>
internal sealed record StoreSeries(IReadOnlyDictionary<string, string> Labels, double[] Values)
{

    public static StoreSeries Empty(IReadOnlyDictionary<string, string> labels, int steps)
    {
        var values = new double[steps];
        Array.Fill(values, double.NaN);
        return new StoreSeries(labels, values);
    }

    public double Total => Values.Where(value => !double.IsNaN(value)).Sum();

    public bool HasValues => Values.AsSpan().ContainsAnyExcept(double.NaN);

    /// <summary>Returns a key that is equal for equal labels, whatever their order.</summary>
    public static string KeyOf(IReadOnlyDictionary<string, string> labels) => string.Join('\u001f',
        labels.OrderBy(label => label.Key, StringComparer.Ordinal).Select(label => $"{label.Key}\u001e{label.Value}"));

    /// <param name="names">The labels to keep or, if <paramref name="isWithout"/> is true, to remove.</param>
    public static Dictionary<string, string> Group(
        IReadOnlyDictionary<string, string> labels, IReadOnlyList<string> names, bool isWithout) =>
        labels.Where(label => names.Contains(label.Key) != isWithout)
            .ToDictionary(label => label.Key, label => label.Value, StringComparer.Ordinal);

    /// <summary>Writes the series as an element of a matrix or, with one step, of a vector.</summary>
    public void Write(Utf8JsonWriter json, IReadOnlyList<long> steps, bool isMatrix)
    {
        json.WriteStartObject();
        LokiAnswer.WriteLabels(json, "metric", Labels);
        if (isMatrix) json.WriteStartArray("values");
        else json.WritePropertyName("value");
        for (var i = 0; i < Values.Length; i++)
        {
            if (double.IsNaN(Values[i])) continue;
            json.WriteStartArray();
            WriteSample(json, steps[i], Values[i]);
            json.WriteEndArray();
        }

        if (isMatrix) json.WriteEndArray();
        json.WriteEndObject();
    }

    /// <summary>Writes two array elements: the time in seconds, to the millisecond, and the value.</summary>
    public static void WriteSample(Utf8JsonWriter json, long time, double value)
    {
        json.WriteNumberValue(time / UnixNanoseconds.PerMillisecond / 1000m);
        json.WriteStringValue(MetricText.Number(value));
    }
}
