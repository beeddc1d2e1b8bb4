using System.Text;

namespace Weir.Routing.Expressions.Patterns;

/// <summary>Escapes a text so that a regular expression matches it literally, as Go's <c>regexp.QuoteMeta</c>
/// does.</summary>
internal static class RegexLiteral
{
    private const string Specials = @"\.+*?()|[]{}^$";

    public static string Of(string value)
    {
        var text = new StringBuilder(value.Length);
        foreach (var character in value)
        {
            if (Specials.Contains(character)) text.Append('\\');
            text.Append(character);
        }

        return text.ToString();
    }
}
