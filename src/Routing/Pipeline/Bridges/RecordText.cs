using System.Globalization;
using System.Text;
using Weir.Protocol.Otlp;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Formats a log record as a line.</summary>
internal static class RecordText
{
    public const string Json = "json";
    public const string Raw = "raw";

    /// <param name="format"><c>json</c>, <c>logfmt</c> or <c>raw</c>. Any other value counts as <c>json</c>, so that a
    /// wrong hint loses no line.</param>
    public static string Write(ReadRecord log, string format) => format switch
    {
        Raw => OttlText.Of(log.Body),
        "logfmt" => WriteLogfmt(log),
        _ => WriteJson(log),
    };

    private static string WriteJson(ReadRecord log)
    {
        var line = new Dictionary<string, object?>(StringComparer.Ordinal);
        if (log.Body is not (null or "")) line["body"] = log.Body;
        if (log.TraceId.Length > 0) line["traceid"] = log.TraceId;
        if (log.SpanId.Length > 0) line["spanid"] = log.SpanId;
        if (log.SeverityText.Length > 0) line["severity"] = log.SeverityText;
        if (log.Flags != 0) line["flags"] = (long)log.Flags;
        if (log.Attributes.Count > 0) line["attributes"] = Sorted(log.Attributes);
        if (log.Resource.Count > 0) line["resources"] = Sorted(log.Resource);
        if (log.ScopeName.Length > 0 || log.ScopeVersion.Length > 0)
        {
            var scope = new Dictionary<string, object?>(StringComparer.Ordinal);
            if (log.ScopeName.Length > 0) scope["name"] = log.ScopeName;
            if (log.ScopeVersion.Length > 0) scope["version"] = log.ScopeVersion;
            line["instrumentation_scope"] = scope;
        }

        return OtlpValueJson.Write(line);
    }

    public static Dictionary<string, object?> Sorted(Dictionary<string, object?> attributes) =>
        attributes.OrderBy(pair => pair.Key, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);

    private static string WriteLogfmt(ReadRecord log)
    {
        var line = new StringBuilder();
        if (log.Body is string text && IsLogfmt(text)) line.Append(text.Trim());
        else if (log.Body is Dictionary<string, object?> map) Append(line, "", map);
        else if (log.Body is not null) LogfmtText.Append(line, "msg", OttlText.Of(log.Body));
        if (log.TraceId.Length > 0) LogfmtText.Append(line, "traceID", log.TraceId);
        if (log.SpanId.Length > 0) LogfmtText.Append(line, "spanID", log.SpanId);
        if (log.SeverityText.Length > 0) LogfmtText.Append(line, "severity", log.SeverityText);
        if (log.Flags != 0) LogfmtText.Append(line, "flags", log.Flags.ToString(CultureInfo.InvariantCulture));
        Append(line, "attribute_", Sorted(log.Attributes));
        Append(line, "resource_", Sorted(log.Resource));
        if (log.ScopeName.Length > 0) LogfmtText.Append(line, "instrumentation_scope_name", log.ScopeName);
        if (log.ScopeVersion.Length > 0) LogfmtText.Append(line, "instrumentation_scope_version", log.ScopeVersion);
        return line.ToString();
    }

    private static bool IsLogfmt(string text)
    {
        var pairs = Logfmt.Pairs(text).ToList();
        return pairs.Count > 0 && pairs.TrueForAll(pair => pair.Value.Length > 0);
    }

    /// <summary>Appends the pairs of a map. The keys of nested maps are joined with underscores.</summary>
    private static void Append(StringBuilder line, string prefix, Dictionary<string, object?> map)
    {
        foreach (var (key, value) in map)
        {
            if (value is Dictionary<string, object?> inner) Append(line, $"{prefix}{key}_", inner);
            else LogfmtText.Append(line, prefix + key, OttlText.Of(value));
        }
    }
}
