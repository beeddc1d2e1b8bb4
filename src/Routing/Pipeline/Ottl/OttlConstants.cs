using Weir.Protocol.Otlp;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The enum symbols of OTTL, such as <c>SPAN_KIND_SERVER</c>, with their numeric values.</summary>
internal static class OttlConstants
{
    public static IReadOnlyDictionary<string, long> All { get; } = Make();

    private static Dictionary<string, long> Make()
    {
        var all = new Dictionary<string, long>(StringComparer.Ordinal);
        Add("SEVERITY_NUMBER_",
            ["UNSPECIFIED", .. Enumerable.Range(1, SeverityLevel.Max).Select(number => SeverityLevel.Of(number)!)]);
        Add("", SpanWords.KindConstants);
        Add("STATUS_CODE_", SpanWords.Statuses);
        Add("AGGREGATION_TEMPORALITY_", ["UNSPECIFIED", "DELTA", "CUMULATIVE"]);
        Add("METRIC_DATA_TYPE_", ["NONE", "GAUGE", "SUM", "HISTOGRAM", "EXPONENTIAL_HISTOGRAM", "SUMMARY"]);
        Add("FLAG_", ["NONE", "NO_RECORDED_VALUE"]);
        return all;

        void Add(string prefix, string[] names)
        {
            for (var i = 0; i < names.Length; i++) all[prefix + names[i]] = i;
        }
    }
}
