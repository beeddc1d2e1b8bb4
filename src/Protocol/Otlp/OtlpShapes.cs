using static Weir.Protocol.Otlp.FieldContent;

namespace Weir.Protocol.Otlp;

/// <summary>The messages of OTLP 1.x.</summary>
internal static class OtlpShapes
{
    private static readonly MessageShape AnyValue = new();
    private static readonly MessageShape KeyValue = new();

    private static readonly MessageShape Resource = new MessageShape().With(
        Many(1, "attributes", KeyValue), One(2, "droppedAttributesCount", Number));

    private static readonly MessageShape Scope = new MessageShape().With(
        One(1, "name", Text), One(2, "version", Text), Many(3, "attributes", KeyValue),
        One(4, "droppedAttributesCount", Number));

    private static readonly MessageShape Exemplar = new MessageShape().With(
        One(2, "timeUnixNano", Fixed64), One(3, "asDouble", FieldContent.Double), One(4, "spanId", Id),
        One(5, "traceId", Id), One(6, "asInt", SignedFixed64), Many(7, "filteredAttributes", KeyValue));

    static OtlpShapes()
    {
        KeyValue.With(One(1, "key", Text), One(2, "value", AnyValue));
        AnyValue.With(
            One(1, "stringValue", Text), One(2, "boolValue", FieldContent.Boolean), One(3, "intValue", Long),
            One(4, "doubleValue", FieldContent.Double),
            One(5, "arrayValue", new MessageShape().With(Many(1, "values", AnyValue))),
            One(6, "kvlistValue", new MessageShape().With(Many(1, "values", KeyValue))), One(7, "bytesValue", Bytes));
        Logs = Request("resourceLogs", "scopeLogs", "logRecords", LogRecord());
        Metrics = Request("resourceMetrics", "scopeMetrics", "metrics", Metric());
        Traces = Request("resourceSpans", "scopeSpans", "spans", Span());
    }

    private static MessageShape Logs { get; }

    private static MessageShape Metrics { get; }

    private static MessageShape Traces { get; }

    /// <summary>The export request of a signal.</summary>
    public static MessageShape Of(OtlpSignal signal) => signal switch
    {
        OtlpSignal.Logs => Logs,
        OtlpSignal.Metrics => Metrics,
        _ => Traces,
    };

    private static MessageShape Request(string resources, string scopes, string items, MessageShape item) =>
        new MessageShape().With(Many(ExportRequest.ResourcesField, resources, new MessageShape().With(
            One(1, "resource", Resource),
            Many(ExportRequest.ScopesField, scopes, new MessageShape().With(
                One(1, "scope", Scope), Many(ExportRequest.ItemsField, items, item), One(3, "schemaUrl", Text))),
            One(3, "schemaUrl", Text))));

    private static MessageShape LogRecord() => new MessageShape { TimeField = 1, OtherTimeField = 11 }.With(
        One(1, "timeUnixNano", Fixed64), OtlpEnums.Severity, One(3, "severityText", Text),
        One(5, "body", AnyValue), Many(6, "attributes", KeyValue), One(7, "droppedAttributesCount", Number),
        One(8, "flags", Fixed32), One(9, "traceId", Id), One(10, "spanId", Id),
        One(11, "observedTimeUnixNano", Fixed64), One(12, "eventName", Text));

    private static MessageShape Span()
    {
        var happened = new MessageShape().With(
            One(1, "timeUnixNano", Fixed64), One(2, "name", Text), Many(3, "attributes", KeyValue),
            One(4, "droppedAttributesCount", Number));
        var link = new MessageShape().With(
            One(1, "traceId", Id), One(2, "spanId", Id), One(3, "traceState", Text), Many(4, "attributes", KeyValue),
            One(5, "droppedAttributesCount", Number), One(6, "flags", Fixed32));
        return new MessageShape { TimeField = 8, OtherTimeField = 7 }.With(
            One(1, "traceId", Id), One(2, "spanId", Id), One(3, "traceState", Text), One(4, "parentSpanId", Id),
            One(5, "name", Text), OtlpEnums.Kind, One(7, "startTimeUnixNano", Fixed64),
            One(8, "endTimeUnixNano", Fixed64), Many(9, "attributes", KeyValue),
            One(10, "droppedAttributesCount", Number), Many(11, "events", happened),
            One(12, "droppedEventsCount", Number), Many(13, "links", link), One(14, "droppedLinksCount", Number),
            One(15, "status", new MessageShape().With(One(2, "message", Text), OtlpEnums.StatusCode)),
            One(16, "flags", Fixed32));
    }

    private static MessageShape Metric()
    {
        var number = new MessageShape { TimeField = 3 }.With(
            One(2, "startTimeUnixNano", Fixed64), One(3, "timeUnixNano", Fixed64),
            One(4, "asDouble", FieldContent.Double), Many(5, "exemplars", Exemplar), One(6, "asInt", SignedFixed64),
            Many(7, "attributes", KeyValue), One(8, "flags", Number));
        var temporality = OtlpEnums.Temporality;
        return new MessageShape().With(
            One(1, "name", Text), One(2, "description", Text), One(3, "unit", Text),
            One(5, "gauge", new MessageShape().With(Many(1, "dataPoints", number))),
            One(7, "sum", new MessageShape().With(
                Many(1, "dataPoints", number), temporality, One(3, "isMonotonic", FieldContent.Boolean))),
            One(9, "histogram", new MessageShape().With(Many(1, "dataPoints", HistogramPoint()), temporality)),
            One(10, "exponentialHistogram", new MessageShape().With(
                Many(1, "dataPoints", ExponentialPoint()), temporality)),
            One(11, "summary", new MessageShape().With(Many(1, "dataPoints", SummaryPoint()))),
            Many(12, "metadata", KeyValue));
    }

    private static MessageShape HistogramPoint() => new MessageShape { TimeField = 3 }.With(
        One(2, "startTimeUnixNano", Fixed64), One(3, "timeUnixNano", Fixed64), One(4, "count", Fixed64),
        One(5, "sum", FieldContent.Double), Many(6, "bucketCounts", Fixed64),
        Many(7, "explicitBounds", FieldContent.Double), Many(8, "exemplars", Exemplar),
        Many(9, "attributes", KeyValue), One(10, "flags", Number), One(11, "min", FieldContent.Double),
        One(12, "max", FieldContent.Double));

    private static MessageShape ExponentialPoint()
    {
        var buckets = new MessageShape().With(One(1, "offset", ZigZag), Many(2, "bucketCounts", Long));
        return new MessageShape { TimeField = 3 }.With(
            Many(1, "attributes", KeyValue), One(2, "startTimeUnixNano", Fixed64), One(3, "timeUnixNano", Fixed64),
            One(4, "count", Fixed64), One(5, "sum", FieldContent.Double), One(6, "scale", ZigZag),
            One(7, "zeroCount", Fixed64), One(8, "positive", buckets), One(9, "negative", buckets),
            One(10, "flags", Number), Many(11, "exemplars", Exemplar), One(12, "min", FieldContent.Double),
            One(13, "max", FieldContent.Double), One(14, "zeroThreshold", FieldContent.Double));
    }

    private static MessageShape SummaryPoint()
    {
        var quantile = new MessageShape().With(
            One(1, "quantile", FieldContent.Double), One(2, "value", FieldContent.Double));
        return new MessageShape { TimeField = 3 }.With(
            One(2, "startTimeUnixNano", Fixed64), One(3, "timeUnixNano", Fixed64), One(4, "count", Fixed64),
            One(5, "sum", FieldContent.Double), Many(6, "quantileValues", quantile), Many(7, "attributes", KeyValue),
            One(8, "flags", Number));
    }

    private static FieldShape One(int number, string name, FieldContent content) => new(number, name, content);

    private static FieldShape One(int number, string name, MessageShape shape) =>
        new(number, name, Message, Shape: shape);

    private static FieldShape Many(int number, string name, FieldContent content) =>
        new(number, name, content, IsRepeated: true);

    private static FieldShape Many(int number, string name, MessageShape shape) =>
        new(number, name, Message, IsRepeated: true, shape);
}
