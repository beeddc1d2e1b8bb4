using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Templates;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>The <c>body</c> of a webhook. Each value is escaped for a JSON string when it is printed, so no log line
/// can change the structure of the request.</summary>
internal sealed partial class BodyTemplate(GoTemplate template)
{
    /// <summary>The valid field names of a message and of its alerts.</summary>
    public static readonly string[] FieldNames =
    [
        "Version", "GroupKey", "TruncatedAlerts", "Status", "Receiver", "GroupLabels", "CommonLabels",
        "CommonAnnotations", "ExternalURL", "Alerts", "ID", "Title", "Summary", "Text", "Lines", "Link", "Severity",
        "Firing", "Resolved", "Labels", "Annotations", "StartsAt", "EndsAt", "GeneratorURL", "Fingerprint",
    ];

    /// <summary>The result of <c>raw</c> or <c>toJson</c>, which is printed as it is.</summary>
    private sealed record RawText(string Text);

    /// <returns>Null if the template is invalid.</returns>
    public static BodyTemplate? Compile(string text, out string error)
    {
        if (!GoTemplate.TryCompile(text, Find, out var compiled, out error)) return null;
        if (compiled.Faults.Count == 0) return new BodyTemplate(compiled);
        error = $"template: {compiled.Faults[0]}";
        return null;
    }

    /// <param name="data">The message. Its field names are capitalized for the template, as in Alertmanager's
    /// templates.</param>
    /// <exception cref="TemplateException">The template fails, or its result begins like JSON but is
    /// invalid.</exception>
    public (string Text, bool IsJson) Expand(JsonObject data, long nowMs)
    {
        var written = new ArrayBufferWriter<byte>();
        var surroundings = new TemplateSurroundings(
            nowMs * UnixNanoseconds.PerMillisecond, TimeZoneInfo.Utc, Environment.GetEnvironmentVariable,
            new(Random.Shared))
        {
            Print = Escape,
        };
        if (!template.TryExecute(new TemplateRoot(ConvertMessage(data)), surroundings, written, out var error))
            throw new TemplateException(error);
        var text = Encoding.UTF8.GetString(written.WrittenSpan);
        try
        {
            using var parsed = JsonDocument.Parse(written.WrittenMemory);
            return (text, true);
        }
        catch (JsonException invalid)
        {
            // Omit the parser's message, because it can quote the body, which is a secret.
            return text.AsSpan().TrimStart() is ['{', ..]
                ? throw new TemplateException($"its result is invalid JSON in line {invalid.LineNumber + 1}")
                : (text, false);
        }
    }

    /// <summary>Scans the template's source for unknown fields, because a test message would reach only some of its
    /// branches.</summary>
    /// <returns>The first field that no message has; null if there is none.</returns>
    public string? FindUnknownField()
    {
        var code = TextOutsideCode().Replace($"}}}}{template.Text}{{{{", " ");
        // Inside `with .Labels`, a field is the name of a label.
        var mayBeLabel = code.Contains("with ", StringComparison.Ordinal);
        return FieldOfDot().Matches(code).Select(match => match.Groups[1].Value)
            .FirstOrDefault(name => !FieldNames.Contains(name) && !(mayBeLabel && char.IsLower(name[0])));
    }

    [GeneratedRegex("""}}.*?{{|"(?:[^"\\]|\\.)*"|`[^`]*`|/\*.*?\*/""", RegexOptions.Singleline)]
    private static partial Regex TextOutsideCode();

    [GeneratedRegex(@"(?<![\w)])\.([A-Za-z]\w*)")]
    private static partial Regex FieldOfDot();

    private static SortedDictionary<string, object?> ConvertMessage(JsonObject json)
    {
        var fields = ConvertFields(json);
        if (fields.GetValueOrDefault("Alerts") is not List<object?> alerts) return fields;
        fields["Alerts"] = new TemplateList(alerts)
        {
            Fields = { ["Firing"] = Select("firing"), ["Resolved"] = Select("resolved") },
        };
        return fields;

        List<object?> Select(string status) =>
            alerts.FindAll(alert => Equals(TemplateValues.Field(alert, ["Status"]), status));
    }

    private static TemplateFunction Find(string name)
    {
        if (name == "raw") return new(name, 1, 1, call => new RawText(call.AnyText(0)));
        var function = name == "now" ? TemplateFunctions.Find(name) : PrometheusFunctions.Find(name);
        var writesJson = name.EndsWith("Json", StringComparison.Ordinal)
            && !name.EndsWith("fromJson", StringComparison.OrdinalIgnoreCase);
        return writesJson ? function with { Body = call => new RawText($"{function.Body(call)}") } : function;
    }

    private static string Escape(object? value) => value is RawText raw ? raw.Text
        : JsonEncodedText.Encode(
            Encoding.UTF8.GetBytes(TemplateValues.PrintResult(value)),
            JavaScriptEncoder.UnsafeRelaxedJsonEscaping).Value;

    private static SortedDictionary<string, object?> ConvertFields(JsonObject json) => new(
        json.ToDictionary(field => char.ToUpperInvariant(field.Key[0]) + field.Key[1..], field => Convert(field.Value)),
        StringComparer.Ordinal);

    /// <summary>Converts JSON to template values. An object in a list becomes a set of fields, and any other object a
    /// set of labels.</summary>
    private static object? Convert(JsonNode? node) => node switch
    {
        JsonArray list => list.Select(item => item is JsonObject fields ? ConvertFields(fields) : Convert(item))
            .ToList(),
        JsonObject labels => new TemplateLabels(labels.Select(one => KeyValuePair.Create(one.Key, $"{one.Value}"))),
        _ => $"{node}",
    };
}
