using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Expressions.Templates;

/// <summary>A compiled template of Go's text/template, with Sprig's functions. Immutable and thread-safe.</summary>
/// <remarks>
/// Bounded by <see cref="TemplateRun.StepsMax"/> and <see cref="TemplateRun.CharactersMax"/>: a hostile line cannot
/// stall it. It works on strings, so an execution allocates.
/// </remarks>
public sealed class GoTemplate
{
    private readonly TemplateNode _node;
    private readonly IReadOnlyDictionary<string, TemplateNode> _definitions;
    private readonly bool _readsAll;
    private readonly TemplatePatterns _patterns = new();
    private readonly TemplateZones _zones = new();

    private GoTemplate(string text, TemplateSyntax syntax)
    {
        Text = text;
        Fields = syntax.Fields;
        Faults = syntax.Faults;
        _node = syntax.Node;
        _definitions = syntax.Definitions;
        _readsAll = syntax.ReadsAll;
        UsedNames = syntax.ReadsAll ? null : [.. syntax.Fields, .. syntax.Lookups];
    }

    /// <summary>The source text of the template.</summary>
    public string Text { get; }

    /// <summary>The field names that the template may read from its data, sorted.</summary>
    public IReadOnlyList<string> Fields { get; }

    /// <summary>The names of all fields on which the template's output can depend. Null if the template uses its data
    /// as a whole, as in <c>{{ toJson . }}</c>.</summary>
    internal IReadOnlyList<string>? UsedNames { get; }

    /// <summary>The errors of those parts of the template that fail for every line that reaches them, whatever its
    /// values.</summary>
    public IReadOnlyList<string> Faults { get; }

    /// <param name="text">The template, in Go's syntax.</param>
    /// <param name="template">Null if the template is invalid.</param>
    /// <param name="error">The reason why the template is invalid.</param>
    public static bool TryCompile(string text, [NotNullWhen(true)] out GoTemplate? template, out string error) =>
        TryCompile(text, TemplateFunctions.Find, out template, out error);

    /// <summary>Checks whether a template is invalid in Go too, and not only in Weir.</summary>
    /// <returns>The error message, or null if the template is valid. A Sprig function that Weir does not offer is not
    /// an error here.</returns>
    internal static string? FindMistake(string text) =>
        TryCompile(text, TemplateFunctions.FindInSprig, out _, out var error) ? null : error;

    /// <param name="find">Returns the function with the given name, or throws.</param>
    internal static bool TryCompile(
        string text, Func<string, TemplateFunction> find, [NotNullWhen(true)] out GoTemplate? template,
        out string error)
    {
        template = null;
        error = "";
        try
        {
            template = new GoTemplate(text, TemplateParser.Parse(text, find));
            return true;
        }
        catch (TemplateException refused)
        {
            error = "template: " + refused.Message;
            return false;
        }
    }

    /// <summary>Executes the template on the data, and writes its output.</summary>
    /// <param name="data">Supplies the fields. All of them are requested only if the template uses the dot
    /// itself.</param>
    /// <param name="surroundings">Supplies the time, random numbers and environment variables.</param>
    /// <param name="target">Receives the output as UTF-8. Unchanged if the execution fails.</param>
    /// <param name="error">The reason for a failure, such as a value of the wrong type or an exceeded limit.</param>
    public bool TryExecute(
        ITemplateData data, TemplateSurroundings surroundings, IBufferWriter<byte> target, out string error)
    {
        error = "";
        try
        {
            var run = new TemplateRun(_readsAll ? data.All() : data, surroundings, _patterns, _zones, _definitions);
            _node.Write(run);
            Encoding.UTF8.GetBytes(run.Written, target);
            return true;
        }
        catch (TemplateException fault)
        {
            error = "template: " + fault.Message;
            return false;
        }
    }
}

/// <summary>Caches the compiled regular expressions that a template passes to its functions.</summary>
internal sealed class TemplatePatterns
{
    /// <summary>The most patterns that are cached; they are usually constants. Further patterns are compiled on each
    /// call.</summary>
    public const int CountMax = 64;

    private readonly ConcurrentDictionary<string, GoRegex> _known = new(StringComparer.Ordinal);

    /// <exception cref="TemplateException">The pattern is invalid.</exception>
    public GoRegex Get(string pattern)
    {
        if (_known.TryGetValue(pattern, out var known)) return known;
        if (!GoRegex.TryCompile(pattern, out var regex, out var error)) throw new TemplateException(error);
        if (_known.Count < CountMax) _known.TryAdd(pattern, regex);
        return regex;
    }
}
