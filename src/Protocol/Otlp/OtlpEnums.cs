namespace Weir.Protocol.Otlp;

/// <summary>The enum fields of OTLP, with the names that standard protobuf encoders write in JSON.</summary>
internal static class OtlpEnums
{
    public static readonly FieldShape Severity = Create(2, "severityNumber", "SEVERITY_NUMBER_",
        Enumerable.Range(0, SeverityLevel.Max + 1).Select(number => SeverityLevel.Of(number) ?? "UNSPECIFIED"));

    public static readonly FieldShape Kind = Create(6, "kind", "", SpanWords.KindConstants);

    public static readonly FieldShape StatusCode = Create(3, "code", "STATUS_CODE_", SpanWords.Statuses);

    public static readonly FieldShape Temporality =
        Create(2, "aggregationTemporality", "AGGREGATION_TEMPORALITY_", ["UNSPECIFIED", "DELTA", "CUMULATIVE"]);

    private static FieldShape Create(int number, string name, string prefix, IEnumerable<string> values) =>
        new(number, name, FieldContent.Number) { EnumNames = [.. values.Select(value => prefix + value)] };
}
