using System.Text.RegularExpressions;

namespace Weir.Node.Tests.Reference;

/// <summary>A <c>name = value</c> in a string of C# source.</summary>
/// <param name="Blocks">The blocks around it, as far as the same string has them; outer ones first.</param>
/// <param name="Name">Of the argument.</param>
/// <param name="Value">How the value begins: a string, a word or a flat list.</param>
internal sealed partial record Setting(IReadOnlyList<string> Blocks, string Name, string Value)
{
    /// <summary>Stands for what an interpolated string fills in.</summary>
    private const string Hole = "…";

    /// <summary>Stands among the open blocks for the brace of a map, whose keys are no arguments.</summary>
    private const string Map = "{";

    public static IEnumerable<Setting> FindIn(string source) => StringsIn(source).SelectMany(Parse);

    /// <summary>The contents of the string literals, without those in comments.</summary>
    public static IEnumerable<string> StringsIn(string source)
    {
        foreach (var literal in Literal().Matches(source).Where(match => match.Groups["text"].Success))
        {
            var text = literal.Groups["text"].Value;
            if (literal.Groups["plain"].Success) text = text.Replace("\\\"", "\"").Replace("\\n", "\n");
            yield return literal.Groups["dollars"].Length switch
            {
                0 => text,
                1 => SingleHole().Replace(text, match => match.Value is "{{" or "}}" ? match.Value[1..] : Hole),
                _ => DoubleHole().Replace(text, Hole),
            };
        }
    }

    private static IEnumerable<Setting> Parse(string text)
    {
        var open = new List<string>();
        foreach (Match token in Token().Matches(text))
        {
            if (token.Groups["block"].Success) open.Add(token.Groups["block"].Value);
            else if (token.Value == "{") open.Add(Map);
            else if (token.Value == "}" && open.Count > 0) open.RemoveAt(open.Count - 1);
            else if (token.Groups["name"].Success && !open.Contains(Map))
                yield return new Setting(KnownPartOf(open), token.Groups["name"].Value, token.Groups["value"].Value);
        }
    }

    /// <summary>From the innermost component or stage on, and behind a block whose name is filled in.</summary>
    private static string[] KnownPartOf(List<string> open)
    {
        var page = open.FindLastIndex(block => block.Contains('.') && ComponentPages.Names.Contains(block));
        var unknown = open.FindLastIndex(block => block.Contains(Hole, StringComparison.Ordinal));
        return [.. open.Skip(Math.Max(page, unknown + 1))];
    }

    [GeneratedRegex(
        """"
        //[^\n]*|'(\\.|[^'\\])'|(?<dollars>\$*)(
          (?<quotes>"{3,})(?<text>.*?)\k<quotes> | @"(?<text>(""|[^"])*)" | (?<plain>")(?<text>(\\.|[^"\\\n])*)")
        """",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Literal();

    [GeneratedRegex(@"\{\{|\}\}|\{[^{}]*\}")]
    private static partial Regex SingleHole();

    [GeneratedRegex(@"\{\{+[^{}]*\}\}+")]
    private static partial Regex DoubleHole();

    [GeneratedRegex(
        """
        (?<![\w.…])(?<block>[\w.…]+)(\ +"[^"\n]*")?\ *\{
        | (?<![\w.])(?<name>[a-z]\w*)\ +=\ +(?=(?<value>"[^"\n]*"|\[[^\]\n]*\]|[\w.-]*))
        | "(\\.|[^"\\\n])*" | `[^`]*` | [{}]
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Token();
}
