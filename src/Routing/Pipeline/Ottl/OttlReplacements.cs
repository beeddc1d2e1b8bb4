using System.Text;
using Weir.Routing.Expressions.Patterns;
using static Weir.Routing.Pipeline.Ottl.OttlFunction;
using static Weir.Routing.Pipeline.Ottl.OttlParameter;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The editors that replace what a pattern matches.</summary>
/// <remarks>The last four parameters of each of these editors are pattern, replacement, function and format.</remarks>
internal static class OttlReplacements
{
    public static OttlTable Editors => new()
    {
        ["replace_pattern"] = Editor([Any("target"), .. OfRegex],
            values => values[0] is string text ? Replace(text, values) : null),
        ["replace_all_patterns"] = Editor([Map("target"), Choice("mode", "key", "value"), .. OfRegex], values =>
            values[1] is "key"
                ? ReplaceInKeys(values) : OttlEditors.ChangeTexts(values[0], text => Replace(text, values))),
        ["replace_match"] = Editor([Any("target"), .. OfGlob],
            values => values[0] is string text ? Replace(text, values) : null),
        ["replace_all_matches"] = Editor([Map("target"), .. OfGlob],
            values => OttlEditors.ChangeTexts(values[0], text => Replace(text, values))),
    };

    private static OttlParameter[] OfRegex =>
        [Pattern("regex_pattern|pattern"), Text("replacement", text => new GoReplacement(text)), .. Optional];

    /// <summary>The parameters of the glob variants. A glob matches the whole text and has no groups, so the
    /// replacement is literal.</summary>
    private static OttlParameter[] OfGlob =>
        [Pattern("pattern", isGlob: true), Text("replacement", GoReplacement.Literal), .. Optional];

    private static OttlParameter[] Optional =>
    [
        new OttlParameter("function", value => value is OttlFunction { IsPure: true, Parameters: [_, .. var rest] }
            && Array.TrueForAll(rest, parameter => parameter.Default is not null)
                ? value : new OttlFault("expected a function of one string, such as SHA256"))
        {
            IsFunction = true,
        }.OrNone(),
        Text("replacement_format", format => format.Split("%s") is [var before, var after] parts
            && !(before + after).Contains('%', StringComparison.Ordinal)
                ? parts : new OttlFault("the format needs one %s, and no other %")).Or("%s"),
    ];

    /// <returns>The new text, or a fault. Null if the text is unchanged and the editor has no <c>function</c>
    /// argument.</returns>
    private static object? Replace(string text, object?[] values)
    {
        var (pattern, replacement) = ((GoRegex)values[^4]!, (GoReplacement)values[^3]!);
        if (values[^2] is not OttlFunction function)
            return pattern.ReplaceAll(text, replacement) is var other && other != text ? other : null;

        var format = (string[])values[^1]!;
        var (bytes, bounds) = (Encoding.UTF8.GetBytes(text), new int[pattern.BoundsEach]);
        var (replaced, part, kept) = (new StringBuilder(), new StringBuilder(), 0);
        using var search = pattern.Search(bytes);
        while (search.TryNext(bounds))
        {
            replacement.Append(pattern, bytes, bounds, part.Clear());
            var made = Call(function, part.ToString());
            if (made is not string result) return OttlValues.Expected("a string from the function", made);
            replaced.Append(Encoding.UTF8.GetString(bytes, kept, bounds[0] - kept))
                .Append(format[0]).Append(result).Append(format[1]);
            kept = bounds[1];
        }

        return replaced.Append(Encoding.UTF8.GetString(bytes.AsSpan(kept))).ToString();
    }

    private static object? Call(OttlFunction function, string text)
    {
        var first = new OttlNode(_ => text);
        OttlNode[] arguments =
            [function.Parameters[0].Bind(first), .. function.Parameters.Skip(1).Select(one => one.Default!)];
        return function.Apply(arguments).Get(new OttlRecord());
    }

    private static object ReplaceInKeys(object?[] values)
    {
        var map = OttlValues.NewMap();
        foreach (var (key, value) in (Dictionary<string, object?>)values[0]!)
        {
            var other = Replace(key, values) ?? key;
            if (other is not string name) return other;
            map[name] = value;
        }

        return map;
    }
}
