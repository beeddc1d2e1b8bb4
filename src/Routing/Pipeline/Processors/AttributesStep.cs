using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Weir.Protocol.Otlp;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>Applies the actions of <c>otelcol.processor.attributes</c> in their order.</summary>
internal sealed class AttributesStep(AttributesOptions options) : ITelemetryStep
{
    private readonly Action<OtlpAttributes>[] _actions = [.. options.Actions.Select(ActionOf)];
    private readonly RecordMatch? _include = options.Include is { } include ? new RecordMatch(include) : null;
    private readonly RecordMatch? _exclude = options.Exclude is { } exclude ? new RecordMatch(exclude) : null;

    public int Apply(OtlpSignal signal, OtlpMessage request, StepFaults faults)
    {
        var context = signal switch
        {
            OtlpSignal.Logs => OttlContext.Log,
            OtlpSignal.Metrics => OttlContext.DataPoint,
            _ => OttlContext.Span,
        };
        var field = OttlField.Find(context, "attributes")!;
        new OttlWalk(signal).ForEach(request, context, record =>
        {
            var attributes = field.AttributesOf(record, context);
            if (_include?.Matches(signal, record, attributes) == false
                || _exclude?.Matches(signal, record, attributes) == true) return;
            foreach (var action in _actions) action(attributes);
        });
        return 0;
    }

    private static Action<OtlpAttributes> ActionOf(AttributeActionOptions options)
    {
        var key = options.Key;
        var pattern = options.Pattern.Length > 0 ? GoRegex.Compile(options.Pattern) : null;
        switch (options.Action)
        {
            case AttributeAction.Delete:
                return attributes =>
                {
                    if (key.Length > 0) attributes.Remove(key);
                    if (pattern is not null) attributes.RemoveAll(pattern.IsMatch);
                };
            case AttributeAction.Hash:
                return attributes =>
                {
                    foreach (var (name, value) in attributes.All.ToList())
                        if (name == key || pattern?.IsMatch(name) == true) attributes.Set(name, HashOf(value));
                };
            case AttributeAction.Extract:
                return attributes => Extract(attributes, key, pattern!);
            case AttributeAction.Convert:
                return attributes =>
                {
                    if (attributes.Get(key) is { } value) attributes.Set(key, Convert(value, options.ConvertedType));
                };
            default:
                var constant = ConfiguredValue.Of(options.Value);
                return attributes => Write(attributes, options, constant);
        }
    }

    private static void Write(OtlpAttributes attributes, AttributeActionOptions options, object? constant)
    {
        var value = options.FromAttribute.Length > 0 ? attributes.Get(options.FromAttribute) : constant;
        if (value is null) return;
        if (options.Action != AttributeAction.Upsert
            && attributes.Has(options.Key) != (options.Action == AttributeAction.Update)) return;
        attributes.Set(options.Key, value);
    }

    private static void Extract(OtlpAttributes attributes, string key, GoRegex pattern)
    {
        if (attributes.Get(key) is not string text) return;
        var bytes = Encoding.UTF8.GetBytes(text);
        var bounds = new int[pattern.BoundsEach];
        if (!pattern.TryMatch(bytes, bounds)) return;
        for (var group = 1; group < pattern.GroupNames.Count; group++)
        {
            if (pattern.GroupNames[group].Length == 0) continue;
            var (start, end) = (bounds[group * 2], bounds[group * 2 + 1]);
            var found = start < 0 ? "" : Encoding.UTF8.GetString(bytes, start, end - start);
            attributes.Set(pattern.GroupNames[group], found);
        }
    }

    /// <summary>Hashes the same bytes as the OpenTelemetry Collector, so that both give the same result. Numbers are
    /// little-endian.</summary>
    private static string HashOf(object? value)
    {
        byte[]? bytes = value switch
        {
            string text => Encoding.UTF8.GetBytes(text),
            bool truth => BitConverter.GetBytes(truth),
            long number => BitConverter.GetBytes(number),
            double number => BitConverter.GetBytes(number),
            _ => null,
        };
        return bytes is null ? "" : System.Convert.ToHexStringLower(SHA256.HashData(bytes));
    }

    /// <summary>Converts a value to the type. A value that cannot be converted is returned unchanged.</summary>
    private static object Convert(object value, string type)
    {
        const NumberStyles Whole = NumberStyles.AllowLeadingSign;
        const NumberStyles Real = Whole | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        var culture = CultureInfo.InvariantCulture;
        return (type, value) switch
        {
            ("string", _) => OttlText.Of(value),
            ("double", bool truth) => truth ? 1.0 : 0.0,
            ("double", long number) => (double)number,
            ("double", string text) when double.TryParse(text, Real, culture, out var real) => real,
            ("int", bool truth) => truth ? 1L : 0L,
            ("int", double number) => (long)number,
            ("int", string text) when long.TryParse(text, Whole, culture, out var whole) => whole,
            _ => value,
        };
    }
}
