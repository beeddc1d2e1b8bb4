using System.Text.RegularExpressions;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Collect.Sources.FileLog.Operators;

/// <summary>Compiles the part of the OpenTelemetry Collector's expression language that compares fields with strings,
/// such as <c>body matches "^\\S" and attributes.logtag == 'F'</c>.</summary>
/// <remarks>A field that is missing or not a string equals and matches no string.</remarks>
internal sealed partial class RecordCondition
{
    /// <summary>Limits the depth of the parser's recursion.</summary>
    private const int TokensMax = 1000;

    private const string Hint = "compare a field with a string by ==, !=, matches, contains, startsWith or endsWith, "
        + "and combine comparisons with and, or, not and parentheses";

    private readonly OperatorSettings _settings;
    private readonly string _key;
    private readonly Queue<string> _tokens;

    private RecordCondition(OperatorSettings settings, string key)
    {
        _settings = settings;
        _key = key;
        _tokens = new Queue<string>(Token().Matches(settings.GetText(key)).Select(match => match.Value));
    }

    /// <exception cref="OperatorException">The expression is invalid or not supported.</exception>
    public static Predicate<FileRecord> Compile(OperatorSettings settings, string key)
    {
        var parser = new RecordCondition(settings, key);
        if (parser._tokens.Count > TokensMax) throw settings.Refuse($"{key} is too long");
        var condition = parser.ReadOr();
        return parser._tokens.Count == 0 ? condition : throw parser.Expect("the end");
    }

    private Predicate<FileRecord> ReadOr()
    {
        var left = ReadAnd();
        if (!TryTake("or", "||")) return left;
        var right = ReadOr();
        return record => left(record) || right(record);
    }

    private Predicate<FileRecord> ReadAnd()
    {
        var left = ReadOperand();
        if (!TryTake("and", "&&")) return left;
        var right = ReadAnd();
        return record => left(record) && right(record);
    }

    private Predicate<FileRecord> ReadOperand()
    {
        if (TryTake("not", "!"))
        {
            var negated = ReadOperand();
            return record => !negated(record);
        }

        if (!TryTake("(")) return ReadComparison();
        var inner = ReadOr();
        return TryTake(")") ? inner : throw Expect(")");
    }

    private Predicate<FileRecord> ReadComparison()
    {
        var field = (_tokens.TryPeek(out var name) ? RecordField.Parse(name) : null) ?? throw Expect("a field");
        _tokens.Dequeue();
        var isUnequal = TryTake("!=");
        var isNegated = isUnequal || TryTake("not");
        var test = isUnequal || TryTake("==") ? ReadEquality() : ReadTextTest();
        return record => test(field.TryGet(record, out var value) ? value : null) != isNegated;
    }

    private Predicate<object?> ReadEquality()
    {
        var expected = TryTake("nil") ? null : ReadString();
        return value => Equals(value, expected);
    }

    private Predicate<object?> ReadTextTest()
    {
        if (!_tokens.TryPeek(out var word) || !TryTake("matches", "contains", "startsWith", "endsWith"))
            throw Expect("a comparison");
        var operand = ReadString();
        Predicate<string> test = word switch
        {
            "contains" => text => text.Contains(operand, StringComparison.Ordinal),
            "startsWith" => text => text.StartsWith(operand, StringComparison.Ordinal),
            "endsWith" => text => text.EndsWith(operand, StringComparison.Ordinal),
            _ => CompileMatch(operand),
        };
        return value => value is string text && test(text);
    }

    private Predicate<string> CompileMatch(string pattern) => GoRegex.TryCompile(pattern, out var regex, out var error)
        ? text => regex.IsMatch(text) : throw _settings.Refuse($"{_key}: {error}");

    private string ReadString()
    {
        if (!_tokens.TryPeek(out var token) || token is not ['"' or '\'' or '`', _, ..])
            throw Expect("a quoted string");
        var text = _tokens.Dequeue()[1..^1];
        return token[0] == '`' ? text : Escape().Replace(text, match => Regex.Unescape(match.Value));
    }

    private bool TryTake(params string[] spellings) =>
        _tokens.TryPeek(out var token) && spellings.Contains(token) && _tokens.TryDequeue(out _);

    private OperatorException Expect(string expected) => _settings.Refuse(
        $"{_key}: expected {expected}, found {(_tokens.TryPeek(out var token) ? token : "the end")}", Hint);

    // A string, a word or field, or an operator.
    [GeneratedRegex("""
        "(\\.|[^"\\])*"|'(\\.|[^'\\])*'|`[^`]*`|\w+(\.\w+|\["[^"]*"\]|\['[^']*'\])*|[=!]=|&&|\|\||\S
        """, RegexOptions.ExplicitCapture | RegexOptions.Singleline)]
    private static partial Regex Token();

    // Other escapes stay as they are, because they are meant for a regular expression.
    [GeneratedRegex("""\\([\\"'nrt]|u[0-9a-fA-F]{4})""")]
    private static partial Regex Escape();
}
