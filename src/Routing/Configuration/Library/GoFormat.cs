using System.Text;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Library;

/// <summary>
/// Go's <c>fmt.Sprintf</c> for the values of the language. Verbs: %v %s %q %t %d %b %o %x %X %f %F %e %g %c %%, with
/// flags, width and precision. Where Go prints <c>%!d(MISSING)</c>, the call is refused instead.
/// </summary>
internal static class GoFormat
{
    /// <param name="format">The text with verbs.</param>
    /// <param name="arguments">The format itself first, then a value for each verb.</param>
    /// <exception cref="FunctionException">Verbs and values do not match.</exception>
    public static string Format(string format, IReadOnlyList<Value> arguments)
    {
        var text = new StringBuilder();
        var next = 1;
        for (var at = 0; at < format.Length;)
        {
            if (format[at] != '%')
            {
                text.Append(format[at++]);
                continue;
            }
            at++;
            var verb = GoVerb.Read(format, ref at);
            if (verb.IsTooWide) throw new FunctionException(0, $"width or precision is above {GoVerb.WidthMax}");
            if (verb.Letter == '\0') throw new FunctionException(0, "the format ends in a lone %");
            if (verb.Letter == '%')
            {
                text.Append('%');
                continue;
            }
            if (next >= arguments.Count) throw new FunctionException(0, $"verb %{verb.Letter} has no value");
            var isNumber = arguments[next] is NumberValue && verb.Letter is not ('s' or 'c');
            text.Append(verb.Pad(Format(verb, arguments[next], next), isNumber));
            next++;
        }
        if (next < arguments.Count) throw new FunctionException(next, "the format has no verb for this value");
        return text.ToString();
    }

    private static string Format(GoVerb verb, Value value, int index) => (verb.Letter, value) switch
    {
        (_, SecretValue) => throw Arguments.Wrong(index, "a non-secret value", value),
        ('v', _) => Plain(value),
        ('s', _) => verb.Cut(Plain(value)),
        ('q', StringValue text) => StringLiteral.Encode(verb.Cut(text.Text)),
        ('t', BoolValue) => Plain(value),
        ('x' or 'X', StringValue text) => verb.Hex(text.Text),
        ('d' or 'b' or 'o' or 'x' or 'X' or 'c', NumberValue number) when WholeOf(number) is { } whole =>
            verb.Letter == 'c' ? Character(whole) : verb.Whole(whole),
        ('f' or 'F' or 'e' or 'g', NumberValue number) => verb.Real(number.Float, plainMax: 21),
        ('q' or 't' or 'd' or 'b' or 'o' or 'x' or 'X' or 'c' or 'f' or 'F' or 'e' or 'g', _) =>
            throw new FunctionException(index, $"%{verb.Letter} does not accept {value.TypeName}"),
        _ => throw new FunctionException(0, $"unknown verb %{verb.Letter}"),
    };

    private static string Plain(Value value) => value switch
    {
        NullValue => "<nil>",
        StringValue text => text.Text,
        NumberValue number => number.ToText(),
        BoolValue truth => truth.Value ? "true" : "false",
        ArrayValue array => $"[{string.Join(' ', array.Elements.Select(Plain))}]",
        ObjectValue fields => $"map[{string.Join(' ', fields.Fields.OrderBy(field => field.Key, StringComparer.Ordinal)
            .Select(field => $"{field.Key}:{Plain(field.Value)}"))}]",
        SecretValue => Secret.Mask,
        _ => value.ToString(),
    };

    private static Int128? WholeOf(NumberValue number) => number.IsWhole ? number.Whole
        : double.IsInteger(number.Float) && Math.Abs(number.Float) < 1e18 ? (Int128)number.Float
        : null;

    private static string Character(Int128 number) =>
        Rune.TryCreate((int)Int128.Clamp(number, -1, int.MaxValue), out var rune) ? rune.ToString() : "\uFFFD";
}
