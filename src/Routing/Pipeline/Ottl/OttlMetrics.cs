using Weir.Protocol.Otlp;
using static Weir.Routing.Pipeline.Ottl.OttlParameter;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Functions about metrics as a whole.</summary>
internal static class OttlMetrics
{
    private const int PointsField = 1; // the field number of data_points in a gauge, sum, histogram or summary

    private static readonly string[] Temporalities = ["unspecified", "delta", "cumulative"];

    public static OttlTable Editors => new()
    {
        ["convert_sum_to_gauge"] = OfMetric([], ConvertToGauge),
        ["convert_gauge_to_sum"] = OfMetric(
            [Choice("string_agg_temp|aggregation_temporality", Temporalities), Truth("monotonic|is_monotonic")],
            ConvertToSum),
    };

    public static OttlTable Converters => new()
    {
        ["HasAttrKeyOnDatapoint"] = OfMetric([Text("key")], HasAttribute),
        ["HasAttrOnDatapoint"] = OfMetric([Text("key"), Text("expected_val|value")], HasAttribute),
    };

    private static OttlFunction OfMetric(OttlParameter[] parameters, Func<OttlRecord, object?[], object?> call) =>
        OttlFunction.OfRecord(parameters, call) with { Contexts = [OttlContext.Metric, OttlContext.DataPoint] };

    private static object? ConvertToGauge(OttlRecord record, object?[] values)
    {
        if (record.PointsField == OttlField.Sum) MovePoints(record, OttlField.Gauge);
        return null;
    }

    private static object? ConvertToSum(OttlRecord record, object?[] values)
    {
        if (record.PointsField != OttlField.Gauge) return null;
        var sum = MovePoints(record, OttlField.Sum);
        sum.SetVarint(2, (ulong)Array.IndexOf(Temporalities, (string)values[0]!));
        sum.SetVarint(3, values[1] is true ? 1UL : 0);
        return null;
    }

    /// <summary>Whether any data point of the metric has the attribute. If the call also gives a value, the attribute
    /// must have that value.</summary>
    private static object? HasAttribute(OttlRecord record, object?[] values)
    {
        if (record.PointsField == 0) return false;
        var field = OttlField.PointAttributesField(record.PointsField);
        return record.Item.Message(record.PointsField)?.Messages(PointsField).Any(point =>
            new OtlpAttributes(point, field).Get((string)values[0]!) is { } own
            && (values is not [_, string wanted] || OttlText.Of(own) == wanted)) == true;
    }

    /// <returns>The message that now holds the points.</returns>
    private static OtlpMessage MovePoints(OttlRecord record, int field)
    {
        // A caller may be iterating over the old message, so its list of points is left unchanged.
        var holder = record.Item.Add(field);
        foreach (var point in record.Item.Message(record.PointsField)!.Messages(PointsField))
            holder.Add(PointsField, point);
        record.Item.Clear(record.PointsField);
        record.PointsField = field;
        return holder;
    }
}
