using System.Text;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Writes a text in another case. Snake and camel case know the letters of ASCII alone, as the
/// collector's do.</summary>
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

    /// <summary>Digits are a word. Of several capitals the last begins one, where small letters follow.</summary>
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
