using System.Text;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Converts a text to another letter case. Snake and camel case only recognize ASCII letters, as in the
/// OpenTelemetry Collector.</summary>
internal static class OttlCases
{
    public static string Convert(string text, string to) => to switch
    {
        "lower" => text.ToLowerInvariant(),
        "upper" => text.ToUpperInvariant(),
        "snake" => ToSnake(text.Trim()),
        _ => ToCamel(text.Trim()),
    };

    private static bool IsSeparator(char letter) => letter is ' ' or '_' or '-' or '.';

    private static string ToSnake(string text)
    {
        var snake = new StringBuilder();
        for (var at = 0; at < text.Length; at++)
        {
            var letter = text[at];
            if (at > 0 && BeginsWord(text[at - 1], letter, at + 1 < text.Length ? text[at + 1] : ' '))
                snake.Append('_');
            snake.Append(IsSeparator(letter) ? '_' : char.IsAscii(letter) ? char.ToLowerInvariant(letter) : letter);
        }

        return snake.ToString();
    }

    /// <summary>Whether a character begins a new word. A run of digits is a word. In a run of capitals, the last one
    /// begins a word if lower-case letters follow.</summary>
    private static bool BeginsWord(char before, char letter, char after)
    {
        if (!char.IsAsciiLetterOrDigit(before) || !char.IsAsciiLetterOrDigit(letter)) return false;
        return char.IsAsciiDigit(before) != char.IsAsciiDigit(letter)
            || (char.IsAsciiLetterUpper(letter) && (char.IsAsciiLetterLower(before) || char.IsAsciiLetterLower(after)));
    }

    private static string ToCamel(string text)
    {
        var camel = new StringBuilder();
        var before = ' ';
        foreach (var letter in text)
        {
            if (char.IsAsciiLetterOrDigit(letter))
            {
                camel.Append(IsSeparator(before) || char.IsAsciiDigit(before) ? char.ToUpperInvariant(letter)
                    : char.IsAsciiLetterUpper(before) ? char.ToLowerInvariant(letter) : letter);
            }

            before = letter;
        }

        return camel.ToString();
    }
}
