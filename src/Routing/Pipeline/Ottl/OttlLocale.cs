using System.Text;
using Weir.Routing.Expressions.Time;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The names of months and weekdays in a language, for the OTTL function <c>Time</c>.</summary>
/// <remarks>Names are separated by spaces, and alternative spellings by <c>|</c>, as in <c>januar|jänner</c>. Any
/// prefix of a name counts as its abbreviation if it has at least 3 letters for a month, or 2 for a weekday.</remarks>
internal sealed class OttlLocale(string months, string weekdays)
{
    private const int MonthLettersMin = 3;
    private const int WeekdayLettersMin = 2;

    private static readonly SortedDictionary<string, OttlLocale> Known = new(StringComparer.OrdinalIgnoreCase)
    {
        ["de"] = new("januar|jänner februar märz april mai juni juli august september oktober november dezember",
            "sonntag montag dienstag mittwoch donnerstag freitag samstag"),
        ["en"] = new(string.Join(' ', GoTimeNames.Months), string.Join(' ', GoTimeNames.Weekdays)),
        ["es"] = new("enero febrero marzo abril mayo junio julio agosto septiembre|setiembre octubre noviembre "
            + "diciembre", "domingo lunes martes miércoles jueves viernes sábado"),
        ["fr"] = new("janvier février mars avril mai juin juillet août septembre octobre novembre décembre",
            "dimanche lundi mardi mercredi jeudi vendredi samedi"),
        ["it"] = new("gennaio febbraio marzo aprile maggio giugno luglio agosto settembre ottobre novembre dicembre",
            "domenica lunedì martedì mercoledì giovedì venerdì sabato"),
        ["nl"] = new("januari februari maart|mrt april mei juni juli augustus september oktober november december",
            "zondag maandag dinsdag woensdag donderdag vrijdag zaterdag"),
        ["pt"] = new("janeiro fevereiro março abril maio junho julho agosto setembro outubro novembro dezembro",
            "domingo segunda-feira terça-feira quarta-feira quinta-feira sexta-feira sábado"),
    };

    private static readonly (string Own, string Half)[] Halves =
        [("a.m.", "am"), ("a. m.", "am"), ("p.m.", "pm"), ("p. m.", "pm")];

    private readonly string[][] _months = Split(months);
    private readonly string[][] _weekdays = Split(weekdays);

    /// <param name="tag">A language tag such as <c>de-AT</c>. Only the language is used.</param>
    /// <returns>A locale, or a fault.</returns>
    public static object Find(string tag) => Known.GetValueOrDefault(tag.Split('-')[0])
        ?? (object)new OttlFault($"supported locales: {string.Join(", ", Known.Keys)}");

    /// <summary>Translates the names of months and weekdays to English. It follows the order of the layout, because a
    /// word such as <c>mar</c> can be both a day and a month.</summary>
    public string ToEnglish(string text, GoTimePart[] layout)
    {
        var english = new StringBuilder();
        var at = 0;
        foreach (var (index, (element, written)) in layout.Index())
        {
            if (element is GoTimeElement.HalfUpper or GoTimeElement.HalfLower)
            {
                foreach (var (own, half) in Halves)
                {
                    var plain = element is GoTimeElement.HalfUpper ? half.ToUpperInvariant() : half;
                    text = text[..at] + text[at..].Replace(own, plain, StringComparison.OrdinalIgnoreCase);
                }
            }

            if (element is GoTimeElement.Text && written.Any(char.IsLetter)
                && text.IndexOf(written, at, StringComparison.Ordinal) is var found and >= 0)
                CopyUpTo(found + written.Length); // literal words are not translated
            var isMonth = element is GoTimeElement.MonthShort or GoTimeElement.MonthLong;
            if (!isMonth && element is not (GoTimeElement.WeekdayShort or GoTimeElement.WeekdayLong)) continue;
            while (at < text.Length && !char.IsLetter(text[at])) CopyUpTo(at + 1);
            var number = isMonth ? Match(text.AsSpan(at), _months, MonthLettersMin, out var length)
                : Match(text.AsSpan(at), _weekdays, WeekdayLettersMin, out length);
            if (number < 0) break;
            var name = (isMonth ? GoTimeNames.Months : GoTimeNames.Weekdays)[number];
            english.Append(element is GoTimeElement.MonthLong or GoTimeElement.WeekdayLong ? name : name[..3]);
            at += length;
            var isDotWanted = index + 1 < layout.Length && layout[index + 1].Text.StartsWith('.');
            if (!isDotWanted && at < text.Length && text[at] == '.') at++; // skip the dot after an abbreviation
        }

        CopyUpTo(text.Length);
        return english.ToString();

        void CopyUpTo(int end)
        {
            english.Append(text, at, end - at);
            at = end;
        }
    }

    private static string[][] Split(string names) => Array.ConvertAll(names.Split(' '), name => name.Split('|'));

    /// <returns>The index of the first name that starts with the text's first word, or -1 if there is none.</returns>
    private static int Match(ReadOnlySpan<char> text, string[][] names, int lettersMin, out int length)
    {
        var letters = 0;
        while (letters < text.Length && char.IsLetter(text[letters])) letters++;
        for (var number = 0; number < names.Length && letters >= lettersMin; number++)
        {
            foreach (var name in names[number])
            {
                if (!name.AsSpan().StartsWith(text[..letters], StringComparison.OrdinalIgnoreCase)) continue;
                length = text.StartsWith(name, StringComparison.OrdinalIgnoreCase) ? name.Length : letters;
                return number;
            }
        }

        length = 0;
        return -1;
    }
}
