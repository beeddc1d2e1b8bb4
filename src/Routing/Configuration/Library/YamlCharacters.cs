using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Diagnostics;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Weir.Routing.Configuration.Library;

/// <summary>A tab or an invisible character that changes the meaning of a YAML text.</summary>
/// <param name="BreaksSyntax">False if the text is valid YAML, and the character is part of a key or value.</param>
internal sealed record StrayCharacter(int Offset, string Message, string Hint, bool BreaksSyntax);

/// <summary>Finds the characters that editors do not show and that break a YAML file, such as the no-break spaces of
/// text copied from a web page. Comments, quoted strings and prose may contain them. No message quotes the text.
/// </summary>
internal static partial class YamlCharacters
{
    private const string Invisible = @"[\p{Cc}\p{Cf}\p{Z}-[ \t\r\n]]";

    /// <summary>Finds a tab or invisible character in the lines of a syntax error, or else the first one in a key or
    /// value.</summary>
    /// <returns>Null if there is none.</returns>
    public static StrayCharacter? Find(string text)
    {
        if (!TabOrInvisible().IsMatch(text)) return null;
        var (inScalar, error) = Scan(text);
        var inError = error is { } range ? FindInLines(text, range.Start, range.End) : -1;
        if (inError >= 0) return Create(text, inError, breaksSyntax: true);
        return inScalar < 0 ? null : Create(text, inScalar, breaksSyntax: false);
    }

    /// <returns>The line and the fix for a stray character, or for bytes that were not UTF-8; null if the text has
    /// neither.</returns>
    public static string? Describe(string text)
    {
        text = PastedYaml.Clean(text);
        if (Find(text) is { } stray) return $"line {GetLine(text, stray.Offset)}: {stray.Message}; {stray.Hint}";
        var garbled = Garbled().Match(text);
        return garbled.Success
            ? $"line {GetLine(text, garbled.Index)} {SourceFile.NoUtf8}; {SourceFile.SaveAsUtf8}" : null;
    }

    /// <summary>Appends the result of <see cref="Describe"/> to an error message, unless the message already contains
    /// it.</summary>
    /// <param name="problem">The error message. An empty one stays empty.</param>
    public static string Explain(string text, string problem) =>
        problem.Length > 0 && Describe(text) is { } cause && !problem.Contains(cause, StringComparison.Ordinal)
            ? $"{problem}; {cause}" : problem;

    /// <summary>Whether an unquoted value has an invisible character that its author probably did not mean.</summary>
    public static bool HasStray(Scalar scalar) =>
        scalar.Style == ScalarStyle.Plain && FindInScalar(scalar.Value, 0, scalar.Value.Length) >= 0;

    /// <returns>The offset of the first stray character in a scalar, or -1; and the range of the syntax error.
    /// </returns>
    private static (int InScalar, (int Start, int End)? Error) Scan(string text)
    {
        var scanner = new Scanner(new StringReader(text));
        var parser = new YamlDotNet.Core.Parser(scanner);
        var (found, parsed) = (-1, 0);
        try
        {
            while (parser.MoveNext())
            {
                if (found < 0 && parser.Current is Scalar { Style: ScalarStyle.Plain } scalar)
                    found = FindInScalar(text, Clamp(scalar.Start), Clamp(scalar.End));
                parsed = Clamp(parser.Current!.End);
            }

            return (found, null);
        }
        catch (YamlException wrong)
        {
            // Some errors have no place, so the scanner's position ends the range.
            var start = wrong.Start.Index > 0 ? Math.Min(parsed, Clamp(wrong.Start)) : parsed;
            return (found, (start, Clamp(scanner.CurrentPosition)));
        }
        catch (InvalidOperationException)
        {
            return (found, (parsed, Clamp(scanner.CurrentPosition))); // the scanner throws this for some invalid texts
        }

        int Clamp(Mark mark) => (int)Math.Clamp(mark.Index, 0, text.Length);
    }

    private static int FindInScalar(string text, int start, int end)
    {
        if (end <= start || !TabOrInvisible().IsMatch(text.AsSpan(start, end - start))) return -1;
        var scalar = text[start..end];
        var isProse = scalar.Contains(' ', StringComparison.Ordinal);
        var match = InsteadOfSpace().Match(scalar);
        if (!match.Success && !isProse) match = AtEdge().Match(scalar);
        if (!match.Success && !isProse) match = InAsciiWord().Match(scalar);
        return match.Success ? start + match.Index : -1;
    }

    /// <returns>The offset of the first stray character in the lines that overlap the range; -1 if there is
    /// none.</returns>
    private static int FindInLines(string text, int start, int end)
    {
        var from = GetLineStart(text, start);
        var to = GetLineEnd(text, Math.Max(start, end));
        var match = InSyntax().Match(text, from, to - from);
        return match.Success ? match.Index + match.Length - 1 : -1;
    }

    private static bool IsIndentation(string text, int offset) =>
        !text.AsSpan()[GetLineStart(text, offset)..offset].ContainsAnyExcept(' ');

    private static int GetLine(string text, int offset) => text.AsSpan(0, offset).Count('\n') + 1;

    private static int GetLineStart(string text, int offset) => text.AsSpan(0, offset).LastIndexOf('\n') + 1;

    private static int GetLineEnd(string text, int offset)
    {
        var end = text.IndexOf('\n', offset);
        return end < 0 ? text.Length : end;
    }

    private static StrayCharacter Create(string text, int offset, bool breaksSyntax)
    {
        var character = text[offset];
        var (message, hint) = character switch
        {
            '\t' when IsIndentation(text, offset) => ("a tab is used for indentation", "indent with spaces"),
            '\t' => ("a tab is used instead of a space", "use a plain space"),
            '\u00A0' => ("there is an invisible no-break space (U+00A0)", "use a plain space"),
            '\uFEFF' => ("there is an invisible byte order mark (U+FEFF)", "remove it"),
            _ => ($"there is an invisible character (U+{(int)character:X4})",
                char.IsWhiteSpace(character) ? "use a plain space" : "remove it"),
        };
        return new StrayCharacter(
            offset, message, breaksSyntax ? hint : $"{hint}, or quote the text if it is intended", breaksSyntax);
    }

    [GeneratedRegex($@"\t|{Invisible}")]
    private static partial Regex TabOrInvisible();

    /// <summary>Matches a line up to a tab in its indentation, or up to an invisible character outside of quotes and
    /// comments.</summary>
    [GeneratedRegex($@"^ *\t|^(?:(?!: \w)[^""'#\n]|""[^""\n]*""|'[^'\n]*')*?{Invisible}", RegexOptions.Multiline)]
    private static partial Regex InSyntax();

    /// <summary>Matches an invisible character as indentation, after the dash of an item or the colon of a key, or
    /// before a comment.</summary>
    [GeneratedRegex($@"(?<=(\A|\n *)(-|[A-Za-z0-9_.-]+:)?){Invisible}|{Invisible}(?=#)")]
    private static partial Regex InsteadOfSpace();

    [GeneratedRegex($@"\A{Invisible}|{Invisible}\z")]
    private static partial Regex AtEdge();

    [GeneratedRegex($@"(?<=[!-~]){Invisible}(?=[!-~])")]
    private static partial Regex InAsciiWord();

    /// <summary>U+FFFD outside a comment.</summary>
    [GeneratedRegex(@"^[^#\n\uFFFD]*\uFFFD", RegexOptions.Multiline)]
    private static partial Regex Garbled();
}
