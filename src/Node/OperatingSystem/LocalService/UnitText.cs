using System.Buffers;
using System.Text.RegularExpressions;

namespace Weir.Node.OperatingSystem.LocalService;

internal enum LineMistake
{
    None,

    /// <summary>systemd ignores the line, and copies it to the journal at each start.</summary>
    InvalidName,

    NoEqualsSign,

    /// <summary>A quote is not closed, so the value includes the following lines.</summary>
    UnclosedQuote,

    /// <summary>The value contains what looks like a comment, but systemd allows comments only at the start of a
    /// line.</summary>
    CommentInValue,

    RepeatedName,
}

/// <param name="Number">The first line is 1.</param>
internal sealed record SuspectLine(int Number, LineMistake Mistake);

/// <summary>Reads and writes systemd's environment files, and its lists of quoted words.</summary>
/// <seealso href="https://www.freedesktop.org/software/systemd/man/latest/systemd.exec.html#EnvironmentFile="/>
internal static partial class UnitText
{
    private static readonly SearchValues<char> Special = SearchValues.Create(" \t\r\n\"'\\");

    public static IEnumerable<KeyValuePair<string, string>> ReadEnvironment(string text) =>
        Assignment().Matches(text).Where(IsValid).Select(line => KeyValuePair.Create(
            line.Groups["name"].Value.TrimEnd(),
            string.Concat(line.Groups["quoted"].Captures.Select(part => UnquoteValue(part.Value)))
                + Unescape(line.Groups["bare"].Value.Replace("\\\n", "", StringComparison.Ordinal)).TrimEnd()));

    /// <summary>Finds the lines of an environment file that systemd probably reads differently than intended.</summary>
    public static IEnumerable<SuspectLine> FindSuspectLines(string text)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (Match line in Assignment().Matches(text))
        {
            var mistake = FindMistake(line, isRepeated: !names.Add(line.Groups["name"].Value.TrimEnd()));
            if (mistake == LineMistake.None) continue;
            var number = text.AsSpan(0, line.Index).Count('\n') + 1;
            yield return new SuspectLine(number, mistake);
        }
    }

    public static string WriteEnvironment(IEnumerable<KeyValuePair<string, string>> variables) =>
        string.Concat(variables.Select(variable => $"{variable.Key}={Quote(variable.Value)}\n"));

    /// <summary>Splits a text into words at unquoted whitespace, and removes the quotes and escapes. systemd does this
    /// with the value of <c>$NAME</c> in a command line.</summary>
    public static IEnumerable<string> SplitWords(string text) => Word().Matches(text)
        .Select(word => string.Concat(word.Groups["part"].Captures.Select(part => Unescape(part.Value))));

    public static string JoinWords(IEnumerable<string> words) => string.Join(' ', words.Select(
        word => word.Length == 0 || word.AsSpan().ContainsAny(Special) ? Quote(word) : word));

    /// <summary>Replaces <c>$NAME</c> and <c>${NAME}</c> in the words of a command line.</summary>
    public static IEnumerable<string> Expand(
        IEnumerable<string> words, IReadOnlyDictionary<string, string> variables) =>
        words.SelectMany(word => word is ['$', not ('{' or '$'), ..]
            ? SplitWords(variables.GetValueOrDefault(word[1..], ""))
            : [Variable().Replace(word, name => variables.GetValueOrDefault(name.Groups[1].Value, ""))]);

    private static LineMistake FindMistake(Match line, bool isRepeated)
    {
        if (!line.Groups["bare"].Success) return LineMistake.NoEqualsSign;
        if (!IsValid(line)) return LineMistake.InvalidName;

        var quoted = line.Groups["quoted"].Value;
        var bare = line.Groups["bare"].Value.TrimEnd();
        if (bare.StartsWith('"') || bare.StartsWith('\'')) return LineMistake.UnclosedQuote;
        if (quoted.Length > 0 && bare.StartsWith('#')) return LineMistake.CommentInValue;
        // A multi-line value with trailing text means that the opening quote of a later value has closed this one.
        if (quoted.Contains('\n') && bare.Length > 0) return LineMistake.UnclosedQuote;
        if (bare.Contains(" #", StringComparison.Ordinal)) return LineMistake.CommentInValue;
        return isRepeated ? LineMistake.RepeatedName : LineMistake.None;
    }

    private static bool IsValid(Match line) => line.Groups["bare"].Success && Name().IsMatch(line.Groups["name"].Value);

    private static string Quote(string text) =>
        $"\"{text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private static string UnquoteValue(string quoted) =>
        quoted[0] == '\'' ? quoted[1..^1] : QuotedEscape().Replace(quoted[1..^1], "$1");

    private static string Unescape(string text) => Escape().Replace(text, "$1");

    [GeneratedRegex(
        """^[ \t]*(?<name>[^ \t\r\n#;][^=\n]*)"""
        + """(=[ \t]*((?<quoted>'[^']*'|"(\\.|[^"\\])*")[ \t]*)*(?<bare>(\\.|[^\\\n])*))?""",
        RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Assignment();

    [GeneratedRegex(@"^[A-Za-z_][A-Za-z0-9_]*[ \t]*$")]
    private static partial Regex Name();

    [GeneratedRegex(
        """('(?<part>(\\.|[^'\\])*)'|"(?<part>(\\.|[^"\\])*)"|(?<part>\\.|[^ \t\r\n'"\\]))+""",
        RegexOptions.Singleline)]
    private static partial Regex Word();

    [GeneratedRegex("""\\(?:(["\\`$])|\n)""")]
    private static partial Regex QuotedEscape();

    [GeneratedRegex(@"\\(.)", RegexOptions.Singleline)]
    private static partial Regex Escape();

    [GeneratedRegex(@"\$\{(\w+)\}")]
    private static partial Regex Variable();
}
