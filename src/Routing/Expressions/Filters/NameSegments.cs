using System.Text.RegularExpressions;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Tells the words that people put in a name from the random ids that programs put there. It is pure, and
/// allocates nothing.</summary>
internal static partial class NameSegments
{
    /// <summary>For each letter from a to z, the letters that commonly follow it in English words and compounds. These
    /// are about half of all pairs.</summary>
    private static readonly string[] Followers =
    [
        "bcdfgiklmnprstuvwy", "abehilorstuy", "acehikloprstuy", "abcdegilmoprstuvwy", "abcdefghijlmnopqrstuvwxyz",
        "aefilorstuy", "aeghilmnorsuy", "adeilmorstuy", "abcdefgklmnoprstvxz", "aeiou", "abdefilnosu",
        "abdeilmopstuvy", "abcdeimopstu", "abcdefghiklmnoprstuvwy", "abcdfgijklmnoprstuvwxy", "abeghilmoprstuy", "u",
        "abcdefgiklmnoprstuvwy", "acefhiklmnopqstuwy", "acdefghilmnoprstuwy", "abcdefgilmnoprst", "aeio", "acehilnors",
        "aceipty", "abceilmnopstw", "aeio",
    ];

    /// <summary>A strict test for a segment that could be an id, such as <c>checkout</c> or <c>worker01</c>. It accepts
    /// 19 of 20 English words of eight letters, and about one random id in a thousand.</summary>
    public static bool IsWord(ReadOnlySpan<char> segment)
    {
        var isNumbered = segment is [.., '0', >= '0' and <= '9'];
        var letters = isNumbered ? segment[..^2] : segment;
        return CountRarePairs(letters) == 0 && WordShape().IsMatch(letters);
    }

    /// <summary>A lenient test, which also accepts names such as <c>nginx</c>, <c>k8s</c> and <c>node12</c>.</summary>
    /// <returns>False if a segment looks like an id, a hash or the number of a run.</returns>
    public static bool AreAllWords(ReadOnlySpan<char> name)
    {
        const int NumberLengthMax = 2;
        const int AbbreviationLengthMax = 3;
        const string Digits = "0123456789";
        foreach (var range in name.SplitAny("-."))
        {
            var segment = name[range];
            var letters = segment.TrimEnd(Digits);
            if (segment.Length - letters.Length > NumberLengthMax) return false;
            // Accept any first segment, such as neo4j, because generated ids follow a prefix. Accept short
            // abbreviations too.
            var isFirst = range.Start.Value == 0;
            if (isFirst || segment.Length <= AbbreviationLengthMax) continue;
            if (letters.ContainsAnyInRange('0', '9') || CountRarePairs(letters) > 1) return false;
        }

        return true;
    }

    private static int CountRarePairs(ReadOnlySpan<char> text)
    {
        var count = 0;
        for (var i = 1; i < text.Length; i++)
        {
            var isCommon = char.IsAsciiLetterLower(text[i - 1]) && Followers[text[i - 1] - 'a'].Contains(text[i]);
            if (!isCommon) count++;
        }

        return count;
    }

    /// <summary>Matches text that begins and ends as an English word can, and has at least two vowels.</summary>
    [GeneratedRegex(
        "^(?=.?[aeiouy]|[bcfgps]l|[bcdfgptw]r|[cpstw]h|s[ckmnptw]|db)"
        + "(?=(.*[aeiouy]){2})"
        + ".*([aeiouy].|[aeosty]|[cpst]h|[clnrs]k|[lnr]d|[lm]p|ng|ll|rm|wn|db)$",
        RegexOptions.ExplicitCapture)]
    private static partial Regex WordShape();
}
