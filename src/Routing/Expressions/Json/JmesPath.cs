using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Unicode;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Expressions.Json;

/// <summary>A compiled JMESPath expression. Immutable and thread-safe.</summary>
/// <remarks>An expression that only names keys needs no evaluation: see <see cref="KeyPath"/>. Any other expression
/// parses the whole document into memory.</remarks>
public sealed class JmesPath
{
    /// <summary>The deepest nesting of objects and arrays. A deeper document counts as malformed.</summary>
    public const int DocumentDepthMax = 1024;

    private readonly JmesNode _node;

    private JmesPath(string expression, JmesNode node)
    {
        Expression = expression;
        _node = node;
        var keys = new List<string>();
        if (TryKeys(node, keys)) KeyPath = keys;
    }

    /// <summary>The source text of the expression.</summary>
    public string Expression { get; }

    /// <summary>The keys, if the expression consists only of keys separated by dots; otherwise null.</summary>
    public IReadOnlyList<string>? KeyPath { get; }

    /// <summary>Splits off the keys of the only member that the expression reads, as <c>order.items</c> in
    /// <c>length(order.items[?price > `5`])</c>. A caller that can find this member need not parse the
    /// rest.</summary>
    /// <param name="keys">Receives the keys.</param>
    /// <returns>The expression to evaluate on the member's value. Null if there is no such member.</returns>
    internal JmesPath? SplitMember(List<string> keys) =>
        SplitMember(_node, keys) is { } rest ? new JmesPath(Expression, rest) : null;

    /// <param name="expression">The source text of the expression.</param>
    /// <param name="path">Null if the expression is invalid.</param>
    /// <param name="error">The reason why the expression is invalid, usually with the offset.</param>
    public static bool TryCompile(string expression, [NotNullWhen(true)] out JmesPath? path, out string error) =>
        TryCompile(expression, out path, out error, out _);

    /// <param name="isLateInGo">As <see cref="JmesException.IsLateInGo"/>.</param>
    internal static bool TryCompile(
        string expression, [NotNullWhen(true)] out JmesPath? path, out string error, out bool isLateInGo)
    {
        isLateInGo = false;
        path = null;
        error = "";
        try
        {
            path = new JmesPath(expression, JmesParser.Parse(expression));
            return true;
        }
        catch (JmesException refused)
        {
            error = $"JMESPath \"{expression}\": {refused.Message}";
            isLateInGo = refused.IsLateInGo;
            return false;
        }
    }

    /// <summary>Evaluates the expression over a document.</summary>
    /// <param name="json">A JSON text. Invalid UTF-8 is read as U+FFFD.</param>
    /// <param name="target">Receives the result: a string without quotes, a number as Go prints it, nothing for null,
    /// and JSON for anything else.</param>
    /// <param name="kind">The type of the result.</param>
    /// <param name="error">The reason for a failure: malformed JSON, a value of the wrong type, or an exceeded
    /// limit.</param>
    public bool TryEvaluate(ReadOnlySpan<byte> json, IBufferWriter<byte> target, out JmesKind kind, out string error)
    {
        kind = JmesKind.Null;
        error = "";
        if (!Utf8.IsValid(json))
        {
            var repair = new Utf8Repair();
            repair.Take(json);
            json = repair.Clean.Span;
        }

        try
        {
            var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = DocumentDepthMax });
            using var document = JsonDocument.ParseValue(ref reader);
            if (json[(int)reader.BytesConsumed..].ContainsAnyExcept(" \t\r\n"u8))
                throw new JmesException("more than one JSON value");
            var result = _node.Evaluate(new JmesValue(document.RootElement), new JmesBudget());
            Write(result, target);
            kind = result.Kind;
            return true;
        }
        catch (JmesException fault)
        {
            error = $"JMESPath \"{Expression}\": {fault.Message}";
        }
        catch (JsonException)
        {
            error = "malformed JSON";
        }
        catch (InvalidOperationException) // a string has an unpaired surrogate escape
        {
            error = "malformed JSON";
        }

        return false;
    }

    private static void Write(JmesValue result, IBufferWriter<byte> target)
    {
        if (result.IsNull) return;
        if (result.Kind == JmesKind.Expression) throw new JmesException("returns an expression, not a value");
        new JmesBudget().Measure(result);
        result.WriteText(target);
    }

    private static JmesNode? SplitMember(JmesNode node, List<string> keys)
    {
        keys.Clear();
        if (TryKeys(node, keys)) return new JmesNode.Current();
        return node switch
        {
            JmesNode.Chain chain when SplitMember(chain.Left, keys) is { } left => chain with { Left = left },
            JmesNode.Projection each when SplitMember(each.Left, keys) is { } left => each with { Left = left },
            JmesNode.Flatten flat when SplitMember(flat.Item, keys) is { } item => flat with { Item = item },
            JmesNode.Call call => SplitArgument(call, keys),
            _ => null,
        };
    }

    private static JmesNode.Call? SplitArgument(JmesNode.Call call, List<string> keys)
    {
        var readers = call.Arguments.Where(node => node is not (JmesNode.Literal or JmesNode.Reference)).ToList();
        if (readers is not [var only] || SplitMember(only, keys) is not { } rest) return null;
        return call with { Arguments = [.. call.Arguments.Select(node => ReferenceEquals(node, only) ? rest : node)] };
    }

    private static bool TryKeys(JmesNode node, List<string> keys)
    {
        if (node is JmesNode.Field field)
        {
            keys.Add(field.Name);
            return true;
        }

        return node is JmesNode.Chain { PassesNull: false } chain
            && TryKeys(chain.Left, keys) && TryKeys(chain.Right, keys);
    }
}
