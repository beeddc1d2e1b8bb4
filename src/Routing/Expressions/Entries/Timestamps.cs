namespace Weir.Routing.Expressions.Entries;

/// <summary>Recognizes the timestamps in the header of a line by their shape, without parsing them.</summary>
internal static class Timestamps
{
    /// <summary>Whether the word is a date, a time of day, or seconds since the epoch.</summary>
    public static bool IsTime(ReadOnlySpan<byte> word)
    {
        var digits = word.IndexOfAnyExceptInRange((byte)'0', (byte)'9');
        if (digits < 0 || (digits == 10 && word[digits] == '.')) return word.Length is 10 or >= 13 && word[0] == '1';
        return StartsWithDate(word, digits) || HasClock(word)
            || word is [.., (byte)':', _, _, (byte)'A' or (byte)'P', (byte)'M'];
    }

    /// <summary>Whether the text between brackets is a timestamp. The kernel's seconds since boot also count.</summary>
    public static bool IsIn(ReadOnlySpan<byte> text) =>
        HasClock(text) || IsTime(text)
        || (text.Length > 7 && text[^7] == '.' && IsDigits(text[..^7]) && IsDigits(text[^6..]));

    /// <summary>Whether the text starts with a time such as <c>08:00:00</c>.</summary>
    public static bool StartsWithClock(ReadOnlySpan<byte> text) =>
        text.Length >= 8 && char.IsAsciiDigit((char)text[0]) && IsClockAt(text, 2);

    public static bool IsDigits(ReadOnlySpan<byte> text) => !text.ContainsAnyExceptInRange((byte)'0', (byte)'9');

    /// <summary>Whether the word is the short name of a month or a day of the week.</summary>
    public static bool IsDateWord(ReadOnlySpan<byte> word) =>
        word.Length == 3 && "JanFebMarAprMayJunJulAugSepOctNovDecMonTueWedThuFriSatSun"u8.IndexOf(word) % 3 == 0;

    /// <summary>Whether the word starts with a date such as <c>2026-01-31</c>, <c>2026/01/31</c> or
    /// <c>2026.01.31</c>.</summary>
    private static bool StartsWithDate(ReadOnlySpan<byte> word, int digits) =>
        digits == 4 && word.Length >= 10 && word[4] is (byte)'-' or (byte)'/' or (byte)'.' && word[7] == word[4]
        && IsDigits(word[5..7]) && IsDigits(word[8..10]);

    private static bool HasClock(ReadOnlySpan<byte> text)
    {
        for (var at = 1; at + 5 < text.Length; at++)
            if (text[at] == ':' && IsClockAt(text, at)) return true;
        return false;
    }

    /// <param name="colon">Where the colon after the hours would be.</param>
    private static bool IsClockAt(ReadOnlySpan<byte> text, int colon) =>
        text[colon] == ':' && text[colon + 3] == ':' && char.IsAsciiDigit((char)text[colon - 1])
        && IsDigits(text.Slice(colon + 1, 2)) && IsDigits(text.Slice(colon + 4, 2));
}
