using System.Text.RegularExpressions;

namespace Weir.Routing.Foundation.Text;

/// <summary>The words of a command line for a POSIX shell.</summary>
internal static partial class ShellWord
{
    /// <returns>One word that a shell reads as exactly this value.</returns>
    public static string Quote(string value) =>
        Plain().IsMatch(value) ? value : $"'{value.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <returns>The words with their quotes.</returns>
    public static IEnumerable<string> Split(string line) => Word().Matches(line).Select(word => word.Value);

    [GeneratedRegex(@"^[\w./:@-][\w./:@=-]*\z")]
    private static partial Regex Plain();

    [GeneratedRegex(@"(?:'[^']*'|\\.|[^\s'\\])+")]
    private static partial Regex Word();
}
