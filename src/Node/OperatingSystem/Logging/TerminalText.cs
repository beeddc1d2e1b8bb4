using System.Globalization;
using System.Text;

namespace Weir.Node.OperatingSystem.Logging;

/// <summary>Makes untrusted text safe to print on a terminal.</summary>
internal static class TerminalText
{
    /// <summary>Returns the text as one line with its control characters escaped, so that the author of a log cannot
    /// control the terminal.</summary>
    public static string Line(string text)
    {
        if (!text.Any(IsControl)) return text;
        var safe = new StringBuilder(text.Length + 16);
        foreach (var letter in text)
        {
            if (letter is '\n' or '\r') safe.Append(' ');
            else if (IsBidi(letter)) safe.Append(CultureInfo.InvariantCulture, $"\\u{(int)letter:x4}");
            else if (IsControl(letter)) safe.Append(CultureInfo.InvariantCulture, $"\\x{(int)letter:x2}");
            else safe.Append(letter);
        }

        return safe.ToString();
    }

    private static bool IsControl(char letter) => (char.IsControl(letter) && letter != '\t') || IsBidi(letter);

    /// <summary>Whether a character is one of Unicode's bidirectional controls, which reorder the text that follows
    /// them.</summary>
    private static bool IsBidi(char letter) =>
        letter is '\u061c' or '\u200e' or '\u200f' or (>= '\u202a' and <= '\u202e') or (>= '\u2066' and <= '\u2069');
}
