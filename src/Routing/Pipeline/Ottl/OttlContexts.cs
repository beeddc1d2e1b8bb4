using Weir.Protocol.Otlp;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The names of OTTL contexts, and how the contexts are nested.</summary>
/// <remarks>Among the contexts of one signal, an inner context has a greater enum value.</remarks>
internal static class OttlContexts
{
    private static readonly Dictionary<string, OttlContext> Named = new(
        Enum.GetValues<OttlContext>().ToDictionary(NameOf), StringComparer.Ordinal)
    {
        ["instrumentation_scope"] = OttlContext.Scope,
    };

    private static readonly string[] Keywords = ["and", "or", "not", "where", "true", "false", "nil"];

    public static string NameOf(OttlContext context) => context.ToString().ToLowerInvariant();

    public static bool TryFind(string name, out OttlContext context) => Named.TryGetValue(name, out context);

    public static OttlContext[] Of(OtlpSignal signal) => signal switch
    {
        OtlpSignal.Logs => [OttlContext.Resource, OttlContext.Scope, OttlContext.Log],
        OtlpSignal.Metrics => [OttlContext.Resource, OttlContext.Scope, OttlContext.Metric, OttlContext.DataPoint],
        _ => [OttlContext.Resource, OttlContext.Scope, OttlContext.Span, OttlContext.SpanEvent],
    };

    public static bool IsReachable(OttlContext target, OttlContext from) => target == from || target switch
    {
        OttlContext.Resource => true,
        OttlContext.Scope => from != OttlContext.Resource,
        OttlContext.Metric => from == OttlContext.DataPoint,
        OttlContext.Span => from == OttlContext.SpanEvent,
        _ => false,
    };

    /// <summary>Returns the innermost context of the signal that the paths and functions in a statement need.</summary>
    /// <param name="ofBarePaths">The context for paths without a context prefix, and for a statement without
    /// paths.</param>
    public static OttlContext Infer(string text, OtlpSignal signal, OttlContext ofBarePaths)
    {
        List<OttlToken> tokens;
        try
        {
            tokens = new OttlLexer(text).Read();
        }
        catch (OttlException)
        {
            return ofBarePaths; // the parser reports the error later
        }

        var own = Of(signal);
        return tokens.Select((_, at) => NeededAt(tokens, at, ofBarePaths))
            .Where(context => context is { } needed && own.Contains(needed)).Max() ?? ofBarePaths;
    }

    private static OttlContext? NeededAt(List<OttlToken> tokens, int at, OttlContext ofBarePaths)
    {
        var name = tokens[at].Text;
        if (tokens[at].Kind != OttlTokenKind.Name || (at > 0 && tokens[at - 1].IsSign("."))) return null;
        var next = tokens[at + 1];
        if (next.IsSign("("))
        {
            var function = OttlEditors.All.GetValueOrDefault(name) ?? OttlConverters.All.GetValueOrDefault(name);
            return function?.Contexts?[0];
        }

        if (next.IsSign(".") && TryFind(name, out var named)) return named;
        return char.IsAsciiLetterLower(name[0]) && !next.IsSign("=") && !Keywords.Contains(name) ? ofBarePaths : null;
    }
}
