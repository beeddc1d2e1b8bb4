using System.Globalization;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Library;

/// <summary>Reads the text of an <see cref="AlloyJsonPath"/>.</summary>
internal sealed class AlloyJsonPathReader(string text)
{
    private static readonly string[] Comparisons = ["==", "!=", "<=", ">=", "<", ">"];

    private int _at;

    public List<AlloyJsonPath.IStep> ReadSteps()
    {
        var steps = new List<AlloyJsonPath.IStep>();
        if (TryTake("$") || TryTake("@")) { /* the document, or the element in question */ }
        else if (_at < text.Length && text[_at] is not ('.' or '[')) steps.Add(ReadName());
        while (_at < text.Length)
        {
            if (TryTake(".."))
            {
                steps.Add(new AlloyJsonPath.DescendantsStep());
                if (Current != '[') steps.Add(ReadName());
            }
            else if (TryTake(".")) steps.Add(ReadName());
            else if (TryTake("[")) steps.Add(ReadBracket());
            else break;
        }
        return steps;
    }

    public void ExpectEnd()
    {
        if (_at < text.Length) throw Wrong();
    }

    private char Current => _at < text.Length ? text[_at] : '\0';

    private FunctionException Wrong() => new(1, $"cannot parse the JSONPath at character {_at + 1}");

    private bool TryTake(string token)
    {
        if (string.CompareOrdinal(text, _at, token, 0, token.Length) != 0) return false;
        _at += token.Length;
        return true;
    }

    private void Expect(string token)
    {
        SkipSpace();
        if (!TryTake(token)) throw Wrong();
    }

    private void SkipSpace()
    {
        while (Current == ' ') _at++;
    }

    private AlloyJsonPath.IStep ReadName()
    {
        if (TryTake("*")) return new AlloyJsonPath.AllStep();
        var start = _at;
        while (Current is '_' or '-' || char.IsLetterOrDigit(Current)) _at++;
        return _at > start ? new AlloyJsonPath.NameStep(text[start.._at]) : throw Wrong();
    }

    private AlloyJsonPath.IStep ReadBracket()
    {
        if (TryTake("?"))
        {
            var parenthesized = TryTake("(");
            var condition = ReadEither();
            if (parenthesized) Expect(")");
            Expect("]");
            return new AlloyJsonPath.FilterStep(condition);
        }
        var parts = new List<AlloyJsonPath.IStep>();
        do
        {
            SkipSpace();
            parts.Add(ReadBracketPart());
            SkipSpace();
        }
        while (TryTake(","));
        Expect("]");
        return parts.Count == 1 ? parts[0] : new AlloyJsonPath.UnionStep(parts);
    }

    private AlloyJsonPath.IStep ReadBracketPart()
    {
        if (TryTake("*")) return new AlloyJsonPath.AllStep();
        if (Current is '\'' or '"') return new AlloyJsonPath.NameStep(ReadQuoted());
        var from = ReadInteger();
        if (!TryTake(":")) return from is { } index ? new AlloyJsonPath.IndexStep(index) : throw Wrong();
        var to = ReadInteger();
        return new AlloyJsonPath.SliceStep(from, to, TryTake(":") ? ReadInteger() ?? 1 : 1);
    }

    private int? ReadInteger()
    {
        var start = _at;
        if (Current == '-') _at++;
        while (char.IsAsciiDigit(Current)) _at++;
        if (_at == start) return null;
        var digits = text.AsSpan(start, _at - start);
        return int.TryParse(digits, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw Wrong();
    }

    private string ReadQuoted()
    {
        var quote = text[_at++];
        var end = text.IndexOf(quote, _at);
        if (end < 0) throw Wrong();
        var inside = text[_at..end];
        _at = end + 1;
        return inside;
    }

    private Func<Value, bool> ReadEither()
    {
        var left = ReadBoth();
        SkipSpace();
        while (TryTake("||"))
        {
            var (before, right) = (left, ReadBoth());
            left = value => before(value) || right(value);
            SkipSpace();
        }
        return left;
    }

    private Func<Value, bool> ReadBoth()
    {
        var left = ReadComparison();
        SkipSpace();
        while (TryTake("&&"))
        {
            var (before, right) = (left, ReadComparison());
            left = value => before(value) && right(value);
            SkipSpace();
        }
        return left;
    }

    private Func<Value, bool> ReadComparison()
    {
        SkipSpace();
        var wanted = true;
        while (TryTake("!")) wanted = !wanted;
        if (Current != '@') throw Wrong();
        var path = AlloyJsonPath.Of(ReadSteps());
        SkipSpace();
        var comparison = Array.Find(Comparisons, TryTake);
        if (comparison is null) return value => path.Select(value).Count > 0 == wanted;
        SkipSpace();
        var literal = ReadLiteral();
        return value => path.Select(value).Any(found => Holds(comparison, found, literal)) == wanted;
    }

    private Value ReadLiteral()
    {
        if (Current is '\'' or '"') return new StringValue(ReadQuoted());
        if (TryTake("true")) return BoolValue.True;
        if (TryTake("false")) return BoolValue.False;
        if (TryTake("null")) return NullValue.Instance;
        var start = _at;
        while (Current is '-' or '+' or '.' or 'e' or 'E' || char.IsAsciiDigit(Current)) _at++;
        return NumberValue.TryParse(text.AsSpan(start, _at - start), out var number) ? number : throw Wrong();
    }

    private static bool Holds(string comparison, Value left, Value right)
    {
        if (comparison == "==") return ValueEquality.AreEqual(left, right);
        if (comparison == "!=") return !ValueEquality.AreEqual(left, right);
        int? order = (left, right) switch
        {
            (NumberValue a, NumberValue b) => ValueEquality.Compare(a, b),
            (StringValue a, StringValue b) => string.CompareOrdinal(a.Text, b.Text),
            _ => null,
        };
        return (comparison, order) switch
        {
            ("<", < 0) or (">", > 0) or ("<=", <= 0) or (">=", >= 0) => true,
            _ => false,
        };
    }
}
