using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Weir.Routing.Configuration.Library;

/// <summary>Undoes what copying from a web page does to YAML: a Markdown fence around the text, and no-break spaces
/// where the syntax needs spaces. Both become plain spaces, so every offset stays. Strings keep their content.
/// </summary>
internal static partial class PastedYaml
{
    private const string Odd = @"[\p{Zs}-[ ]]";

    public static string Clean(string text)
    {
        if (text.AsSpan().ContainsAny('`', '~')) text = Fence().Replace(text, fence => new string(' ', fence.Length));
        if (!OddSpace().IsMatch(text)) return text;

        var spaced = SyntaxSpaces().Replace(text, match => OddSpace().Replace(match.Value, " "));
        var events = YamlEvents.TryRead(spaced, Syntax.TokenReader.NestingMax);
        if (events is null) return YamlEvents.TryRead(text, Syntax.TokenReader.NestingMax) is null ? spaced : text;
        var cleaned = spaced.ToCharArray();
        foreach (var scalar in events.OfType<Scalar>()) Restore(scalar, text, cleaned);
        return new string(cleaned);
    }

    /// <summary>Puts the original characters back into a scalar, except for the indentation of its lines.</summary>
    private static void Restore(Scalar scalar, string original, char[] cleaned)
    {
        var start = (int)Math.Min(scalar.Start.Index, original.Length);
        var end = (int)Math.Clamp(scalar.End.Index, start, original.Length);
        var isBlock = scalar.Style is ScalarStyle.Literal or ScalarStyle.Folded;
        var indent = Indentation().Match(original, start, end - start).Groups[1].Length;
        var from = isBlock ? end : start;
        for (var at = start; at < end; at++)
        {
            if (original[at] == '\n') from = at + 1 + indent;
            if (at >= from) cleaned[at] = original[at];
        }
    }

    /// <summary>Matches a Markdown fence on the first line after any comments, or on the last line. An indented fence
    /// is part of a string.</summary>
    [GeneratedRegex(@"^(?=```|~~~)(?:(?<=\A(?:[ \t\r]*\n|#.*\n)*)[`~]{3,}[^:\r\n]*(?=\r?$)|[`~]{3,}(?=\s*\z))",
        RegexOptions.Multiline)]
    private static partial Regex Fence();

    [GeneratedRegex(Odd)]
    private static partial Regex OddSpace();

    /// <summary>Matches the places where spaces are syntax: a line up to its value, a one-line map or list, and the
    /// spaces after a quote or before a comment.</summary>
    [GeneratedRegex("""
        ^\p{Zs}*(?:-\p{Zs}+)* (?:["']?[\w./<-]+["']?\p{Zs}*:(?:\p{Zs}+|(?=\r?$)))? (?:[\[{|>].*)?
        | (?<=["'])\p{Zs}+ | (?<!\p{Zs})\p{Zs}+(?=\#\s)
        """, RegexOptions.Multiline | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex SyntaxSpaces();

    [GeneratedRegex(@"\n(\p{Zs}*)\S")]
    private static partial Regex Indentation();
}
