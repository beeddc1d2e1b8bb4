using System.Globalization;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Node.Collect.Sources.FileLog.Operators;

/// <summary>The operator <c>severity_parser</c>, and <c>severity</c> of other parsers.</summary>
internal sealed class SeverityParser
{
    private readonly Dictionary<string, int> _words = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<(long Min, long Max, int Severity)> _ranges = [];
    private readonly RecordField _from;
    private readonly bool _overwritesText;

    private SeverityParser(OperatorSettings settings)
    {
        _from = settings.GetField("parse_from");
        _overwritesText = settings.GetSwitch("overwrite_text");
        var preset = settings.GetWord("preset", "default", "aliases", "otel", "none");
        var mapping = settings.Find("mapping");
        if (mapping is not (null or ObjectValue)) throw settings.Refuse("mapping must be an object");
        for (var severity = 1; severity <= SeverityLevel.Max; severity++) AddPreset(preset, severity);
        foreach (var (name, values) in (mapping as ObjectValue)?.Fields ?? [])
        {
            var severity = Enumerable.Range(1, SeverityLevel.Max)
                .FirstOrDefault(one => name.Equals(SeverityLevel.Of(one), StringComparison.OrdinalIgnoreCase));
            if (severity == 0)
                throw settings.Refuse($"mapping: \"{name}\" is not a severity",
                    "write trace, debug, info, warn, error or fatal, optionally followed by 2, 3 or 4");
            foreach (var value in (values as ArrayValue)?.Elements ?? [values])
                if (!TryAdd(value, severity))
                    throw settings.Refuse($"mapping: {name} accepts strings, numbers and {{ min = …, max = … }}");
        }
    }

    public static RecordStep Create(OperatorSettings settings) => new SeverityParser(settings).Apply;

    private void AddPreset(string preset, int severity)
    {
        if (preset == "none") return;
        var name = SeverityLevel.Of(severity)!;
        _words[name] = severity;
        if (preset == "otel") _ranges.Add((severity, severity, severity));
        if (preset != "default") return;
        _words[name.Replace("WARN", "WARNING", StringComparison.Ordinal)] = severity;
        _words[name.Replace("ERROR", "ERR", StringComparison.Ordinal)] = severity;
    }

    private bool TryAdd(Value value, int severity)
    {
        if (value is StringValue { Text: [>= '2' and <= '5' and var digit, 'x', 'x'] }) // a class of HTTP status codes
            _ranges.Add(((digit - '0') * 100, (digit - '0') * 100 + 99, severity));
        else if (value is StringValue text) _words[text.Text] = severity;
        else if (value is NumberValue number) _words[number.ToText()] = severity;
        else if (value is ObjectValue range && BoundOf(range, "min") is { } min && BoundOf(range, "max") is { } max)
            _ranges.Add((Math.Min(min, max), Math.Max(min, max), severity));
        else return false;
        return true;

        static long? BoundOf(ObjectValue range, string key) =>
            range.TryGet(key, out var bound) && bound is NumberValue { IsWhole: true } whole ? (long)whole.Whole : null;
    }

    private string? Apply(FileRecord record)
    {
        if (!_from.TryGet(record, out var value)) return _from.Missing;
        if (value is not (string or long) && !(value is double number && double.IsInteger(number)))
            return "the severity is not a string or an integer";
        var text = OttlText.Of(value);
        record.Severity = Find(text);
        record.SeverityText = _overwritesText ? SeverityLevel.Of(record.Severity) ?? text : text;
        return null;
    }

    /// <returns>The severity number, or 0 if the text has no mapping, which is not an error.</returns>
    private int Find(string text)
    {
        if (_words.TryGetValue(text, out var severity)) return severity;
        return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? _ranges.FindLast(range => range.Min <= number && number <= range.Max).Severity : 0;
    }
}
