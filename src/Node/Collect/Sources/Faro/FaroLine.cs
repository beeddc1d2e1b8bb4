using System.Globalization;
using System.Text;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Collect.Sources.Faro;

/// <summary>Formats Faro fields as a logfmt or JSON line that matches Alloy's byte for byte, because existing queries
/// and dashboards parse these lines.</summary>
internal static class FaroLine
{
    /// <summary>Orders strings by their UTF-8 bytes. In UTF-16 order, surrogates would come before U+E000 to
    /// U+FFFF.</summary>
    public static Comparer<string> NameOrder { get; } = Comparer<string>.Create(static (left, right) =>
    {
        var same = left.AsSpan().CommonPrefixLength(right);
        return same == left.Length || same == right.Length
            ? left.Length - right.Length : RankOf(left[same]) - RankOf(right[same]);
    });

    public static string ToLogfmt(FaroFields fields)
    {
        var line = new StringBuilder();
        foreach (var (key, value) in fields.All)
        {
            var name = key.Any(BreaksLogfmt) ? string.Concat(key.Where(letter => !BreaksLogfmt(letter))) : key;
            if (name.Length == 0) continue;
            if (line.Length > 0) line.Append(' ');
            line.Append(name).Append('=');
            var text = FaroFields.Show(value);
            if (text == "null" || text.Any(BreaksLogfmt)) Quote(line, text, isJson: false);
            else line.Append(text);
        }

        return line.ToString();
    }

    public static string ToJson(FaroFields fields)
    {
        var line = new StringBuilder("{");
        foreach (var (name, value) in fields.All.OrderBy(one => one.Key, NameOrder))
        {
            if (line.Length > 1) line.Append(',');
            Quote(line, name, isJson: true);
            line.Append(':');
            if (value is string text) Quote(line, text, isJson: true);
            else line.Append(JsonNumberOf((double)value));
        }

        return line.Append('}').ToString();
    }

    /// <summary>Formats a number with six decimals, like Go's <c>%f</c>.</summary>
    public static string WithDecimals(double number)
    {
        // Go rounds an exact tie to the even digit, so round down if the decimals end in "25". Only odd multiples of
        // 1/128 lie exactly between two six-decimal values.
        var exact = number.ToString("F7", CultureInfo.InvariantCulture);
        return Math.Abs(number * 128 % 2) == 1 && exact.EndsWith("25", StringComparison.Ordinal)
            ? exact[..^1] : number.ToString("F6", CultureInfo.InvariantCulture);
    }

    /// <summary>Truncates a text without splitting a surrogate pair.</summary>
    public static string Cut(string text, int lengthMax) => text.Length <= lengthMax
        ? text : text[..(char.IsHighSurrogate(text[lengthMax - 1]) ? lengthMax - 1 : lengthMax)];

    private static string JsonNumberOf(double number) =>
        GoNumber.Shortest(number, plainMin: -6).Replace("e-0", "e-", StringComparison.Ordinal);

    private static int RankOf(char unit) => char.IsSurrogate(unit) ? unit + 0x10000 : unit;

    private static bool BreaksLogfmt(char letter) => letter is <= ' ' or '=' or '"' or '\u007f' or '\ufffd';

    private static void Quote(StringBuilder line, string text, bool isJson)
    {
        line.Append('"');
        foreach (var letter in text)
        {
            _ = (letter, isJson) switch
            {
                ('"' or '\\', _) => line.Append('\\').Append(letter),
                ('\n', _) => line.Append("\\n"),
                ('\r', _) => line.Append("\\r"),
                ('\t', _) => line.Append("\\t"),
                ('\b', true) => line.Append("\\b"),
                ('\f', true) => line.Append("\\f"),
                ( < ' ', _) or ('<' or '>' or '&' or '\u2028' or '\u2029', true) or ('\u007f' or '\ufffd', false) =>
                    line.Append(CultureInfo.InvariantCulture, $"\\u{(int)letter:x4}"),
                _ => line.Append(letter),
            };
        }

        line.Append('"');
    }
}
