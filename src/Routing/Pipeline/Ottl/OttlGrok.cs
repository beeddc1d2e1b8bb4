using System.Collections.Concurrent;
using Weir.Routing.Expressions.Patterns;
using static Weir.Routing.Pipeline.Ottl.OttlParameter;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Implements <c>ExtractGrokPatterns</c>, which returns the parts of a text that a Grok pattern
/// captures.</summary>
internal static class OttlGrok
{
    // Patterns can come from records, so the cache needs a limit.
    private const int PatternsMax = 1000;

    private static readonly ConcurrentDictionary<(string Pattern, string Definitions, bool NamedOnly), Compiled> Known =
        new();

    public static OttlFunction Function => OttlFunction.Of(
        [
            Text("target"), Text("pattern"), Truth("named_captures_only").Or(false),
            Texts("pattern_definitions").Or(new List<object?>()),
        ], Extract) with
    {
        Verify = arguments => arguments is
            [_, { Constant: string pattern }, { Constant: bool namedOnly }, { Constant: string[] definitions }]
            ? Find(pattern, definitions, namedOnly).Error : null,
    };

    private static object? Extract(object?[] values)
    {
        var compiled = Find((string)values[1]!, (string[])values[3]!, values[2] is true);
        if (compiled.Pattern is null) return new OttlFault(compiled.Error!);
        var found = OttlValues.NewMap();
        return compiled.Pattern.TryMatch((string)values[0]!, found, out var error) ? found : new OttlFault(error);
    }

    private static Compiled Find(string pattern, string[] definitions, bool namedOnly)
    {
        var key = (pattern, string.Join('\0', definitions), namedOnly);
        if (Known.TryGetValue(key, out var known)) return known;
        if (Known.Count >= PatternsMax) Known.Clear();
        return Known[key] = Compile(pattern, definitions, namedOnly);
    }

    /// <param name="definitions">Each is <c>NAME=pattern</c>.</param>
    private static Compiled Compile(string pattern, string[] definitions, bool namedOnly)
    {
        var own = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var definition in definitions)
        {
            var split = definition.IndexOf('=', StringComparison.Ordinal);
            if (split <= 0 || definition.AsSpan(0, split).Contains(':'))
                return new Compiled(null, "a definition must be NAME=pattern");
            own[definition[..split]] = definition[(split + 1)..];
        }

        return GrokPattern.TryCompile(pattern, own, namedOnly, out var compiled, out var error)
            ? new Compiled(compiled, null) : new Compiled(null, $"invalid pattern: {error}");
    }

    private sealed record Compiled(GrokPattern? Pattern, string? Error);
}
