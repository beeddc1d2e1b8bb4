namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The fields of each context, with their numbers in OTLP.</summary>
internal static class OttlFields
{
    private static readonly Dictionary<string, OttlField> OfResource = new(StringComparer.Ordinal)
    {
        ["attributes"] = new(OttlForm.Attributes, 1),
        ["dropped_attributes_count"] = new(OttlForm.Count, 2),
        ["schema_url"] = new(OttlForm.Text, 3, Within: OttlField.OfRecords),
    };

    private static readonly Dictionary<string, OttlField> OfScope = new(StringComparer.Ordinal)
    {
        ["name"] = new(OttlForm.Text, 1),
        ["version"] = new(OttlForm.Text, 2),
        ["attributes"] = new(OttlForm.Attributes, 3),
        ["dropped_attributes_count"] = new(OttlForm.Count, 4),
        ["schema_url"] = new(OttlForm.Text, 3, Within: OttlField.OfRecords),
    };

    private static readonly Dictionary<string, OttlField> OfLog = new(StringComparer.Ordinal)
    {
        ["time_unix_nano"] = new(OttlForm.Fixed64, 1),
        ["time"] = new(OttlForm.Time, 1),
        ["severity_number"] = new(OttlForm.Integer, 2),
        ["severity_text"] = new(OttlForm.Text, 3),
        ["body"] = new(OttlForm.Value, 5),
        ["body.string"] = new(OttlForm.ValueText, 5),
        ["attributes"] = new(OttlForm.Attributes, 6),
        ["dropped_attributes_count"] = new(OttlForm.Count, 7),
        ["flags"] = new(OttlForm.Fixed32, 8),
        ["trace_id"] = new(OttlForm.TraceId, 9),
        ["trace_id.string"] = new(OttlForm.TraceIdText, 9),
        ["span_id"] = new(OttlForm.SpanId, 10),
        ["span_id.string"] = new(OttlForm.SpanIdText, 10),
        ["observed_time_unix_nano"] = new(OttlForm.Fixed64, 11),
        ["observed_time"] = new(OttlForm.Time, 11),
        ["event_name"] = new(OttlForm.Text, 12),
    };

    private static readonly Dictionary<string, OttlField> OfSpan = new(StringComparer.Ordinal)
    {
        ["trace_id"] = new(OttlForm.TraceId, 1),
        ["trace_id.string"] = new(OttlForm.TraceIdText, 1),
        ["span_id"] = new(OttlForm.SpanId, 2),
        ["span_id.string"] = new(OttlForm.SpanIdText, 2),
        ["trace_state"] = new(OttlForm.Text, 3),
        ["parent_span_id"] = new(OttlForm.SpanId, 4),
        ["parent_span_id.string"] = new(OttlForm.SpanIdText, 4),
        ["name"] = new(OttlForm.Text, 5),
        ["kind"] = new(OttlForm.Integer, 6),
        ["kind.string"] = new(OttlForm.KindText, 6),
        ["kind.deprecated_string"] = new(OttlForm.KindConstant, 6),
        ["start_time_unix_nano"] = new(OttlForm.Fixed64, 7),
        ["start_time"] = new(OttlForm.Time, 7),
        ["end_time_unix_nano"] = new(OttlForm.Fixed64, 8),
        ["end_time"] = new(OttlForm.Time, 8),
        ["attributes"] = new(OttlForm.Attributes, 9),
        ["dropped_attributes_count"] = new(OttlForm.Count, 10),
        ["events"] = new(OttlForm.Parts, 11),
        ["dropped_events_count"] = new(OttlForm.Count, 12),
        ["links"] = new(OttlForm.Parts, 13),
        ["dropped_links_count"] = new(OttlForm.Count, 14),
        ["status.message"] = new(OttlForm.Text, 2, Within: 15),
        ["status.code"] = new(OttlForm.Integer, 3, Within: 15),
        ["flags"] = new(OttlForm.Fixed32, 16),
    };

    private static readonly Dictionary<string, OttlField> OfSpanEvent = new(StringComparer.Ordinal)
    {
        ["time_unix_nano"] = new(OttlForm.Fixed64, 1),
        ["time"] = new(OttlForm.Time, 1),
        ["name"] = new(OttlForm.Text, 2),
        ["attributes"] = new(OttlForm.Attributes, 3),
        ["dropped_attributes_count"] = new(OttlForm.Count, 4),
    };

    private static readonly Dictionary<string, OttlField> OfMetric = new(StringComparer.Ordinal)
    {
        ["name"] = new(OttlForm.Text, 1),
        ["description"] = new(OttlForm.Text, 2),
        ["unit"] = new(OttlForm.Text, 3),
        ["type"] = new(OttlForm.MetricType, 0),
        ["aggregation_temporality"] = ByKind(OttlForm.Integer, [0, 2, 2, 2, 0], OttlField.OfPoints),
        ["is_monotonic"] = ByKind(OttlForm.Boolean, [0, 3, 0, 0, 0], OttlField.OfPoints),
        ["data_points"] = ByKind(OttlForm.Parts, [1, 1, 1, 1, 1], OttlField.OfPoints),
        ["metadata"] = new(OttlForm.Attributes, 12),
    };

    private static readonly Dictionary<string, OttlField> OfDataPoint = new(StringComparer.Ordinal)
    {
        ["attributes"] = ByKind(OttlForm.Attributes, [7, 7, 9, 1, 7]),
        ["start_time_unix_nano"] = new(OttlForm.Fixed64, 2),
        ["start_time"] = new(OttlForm.Time, 2),
        ["time_unix_nano"] = new(OttlForm.Fixed64, 3),
        ["time"] = new(OttlForm.Time, 3),
        ["value_double"] = ByKind(OttlForm.Double, [4, 4, 0, 0, 0]) with { Replaces = 6 },
        ["value_int"] = ByKind(OttlForm.Fixed64, [6, 6, 0, 0, 0]) with { Replaces = 4 },
        ["count"] = ByKind(OttlForm.Fixed64, [0, 0, 4, 4, 4]),
        ["sum"] = ByKind(OttlForm.Double, [0, 0, 5, 5, 5]),
        ["flags"] = ByKind(OttlForm.Count, [8, 8, 10, 10, 8]),
        ["exemplars"] = ByKind(OttlForm.Parts, [5, 5, 8, 11, 0]),
        ["bucket_counts"] = ByKind(OttlForm.Fixed64s, [0, 0, 6, 0, 0]),
        ["explicit_bounds"] = ByKind(OttlForm.Doubles, [0, 0, 7, 0, 0]),
        ["scale"] = ByKind(OttlForm.Signed, [0, 0, 0, 6, 0]),
        ["zero_count"] = ByKind(OttlForm.Fixed64, [0, 0, 0, 7, 0]),
        ["positive.offset"] = ByKind(OttlForm.Signed, [0, 0, 0, 1, 0], within: 8),
        ["positive.bucket_counts"] = ByKind(OttlForm.Varints, [0, 0, 0, 2, 0], within: 8),
        ["negative.offset"] = ByKind(OttlForm.Signed, [0, 0, 0, 1, 0], within: 9),
        ["negative.bucket_counts"] = ByKind(OttlForm.Varints, [0, 0, 0, 2, 0], within: 9),
        ["quantile_values"] = ByKind(OttlForm.Parts, [0, 0, 0, 0, 6]),
    };

    public static Dictionary<string, OttlField> Of(OttlContext context) => context switch
    {
        OttlContext.Resource => OfResource,
        OttlContext.Scope => OfScope,
        OttlContext.Log => OfLog,
        OttlContext.Span => OfSpan,
        OttlContext.SpanEvent => OfSpanEvent,
        OttlContext.Metric => OfMetric,
        _ => OfDataPoint,
    };

    /// <param name="numbers">The field's number in a gauge, a sum, a histogram, an exponential histogram and a summary.
    /// 0 if that kind has no such field.</param>
    private static OttlField ByKind(OttlForm form, int[] numbers, int within = 0) =>
        new(form, 0, within) { NumbersByKind = numbers };
}
