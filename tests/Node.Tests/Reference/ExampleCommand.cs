using System.Text.RegularExpressions;

namespace Weir.Node.Tests.Reference;

/// <summary>A command line in a document or in the help.</summary>
/// <param name="Text">What follows <c>weir</c>, in shell syntax.</param>
/// <param name="IsInline">It is part of a sentence, where required arguments may be left out.</param>
internal sealed partial record ExampleCommand(string Text, bool IsInline = false)
{
    public static IEnumerable<ExampleCommand> FindIn(string markdown)
    {
        foreach (Match block in CodeBlock().Matches(markdown))
        {
            var language = block.Groups["language"].Value;
            var lines = block.Groups["code"].Value.Replace("\\\n", " ", StringComparison.Ordinal).Split('\n')
                .Where(line => language is "sh" or "yaml" || line.TrimStart().StartsWith('$'));
            foreach (var call in lines.SelectMany(line => Call().Matches(line)))
                yield return new ExampleCommand(call.Groups["text"].Value.Trim());
        }

        foreach (Match span in CodeSpan().Matches(CodeBlock().Replace(markdown, "")))
        {
            var code = span.Groups["code"].Value.Replace("\\|", "|", StringComparison.Ordinal).Replace('\n', ' ');
            foreach (Match call in Call().Matches(code))
                yield return new ExampleCommand(call.Groups["text"].Value.Trim(), IsInline: true);
        }
    }

    /// <summary>Splits the text and removes quotes, as a shell does.</summary>
    public List<string> SplitWords() =>
    [
        .. Word().Matches(Text).Select(word => string.Concat(word.Groups["part"].Captures.Select(part => part.Value))),
    ];

    [GeneratedRegex(@"```(?<language>\w*)\n(?<code>.*?)```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex("(?<ticks>`+)(?<code>.+?)\\k<ticks>", RegexOptions.Singleline)]
    private static partial Regex CodeSpan();

    // "weir" also names a user, a folder, a namespace, a container and a Helm release, and begins a file header.
    [GeneratedRegex("""
        (?<=^|[\s(]|bin/|\./)
        (?<!(\s-[a-zA-Z] | exec | install | upgrade | add_?user | namespace | rolebinding | systemctl\s.* | \#.*)\s)
        weir\ +(?=[a-z-])(?!revision-consent)
        (?<text>('[^']*' | "[^"]*" | [^'"|&;<>\#)])+)
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Call();

    [GeneratedRegex("""('(?<part>[^']*)'|"(?<part>[^"]*)"|(?<part>[^\s'"]+))+""")]
    private static partial Regex Word();
}
