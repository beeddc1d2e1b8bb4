namespace Weir.Node.Collect.Sources.Faro.SourceMaps;

/// <summary>Maps a position in a generated script to a position in its source. Lines count from 1, columns from
/// 0.</summary>
/// <param name="Source">An index into the map's sources. <paramref name="Name"/> is an index into its names, or -1 for
/// none.</param>
internal readonly record struct Mapping(int Line, int Column, int Source, int SourceLine, int SourceColumn, int Name)
{
    public const int Bytes = 6 * sizeof(int);

    private const string Digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    private const int FieldsMax = 5;
    private const int DigitBits = 5;
    private const int GoesOn = 1 << DigitBits;

    /// <param name="text">The member <c>mappings</c> of a map.</param>
    public static int CountIn(ReadOnlySpan<char> text)
    {
        var count = 0;
        foreach (var segment in text.SplitAny(",;"))
            if (!text[segment].IsEmpty) count++;
        return count;
    }

    /// <summary>Decodes <c>mappings</c>. Semicolons separate lines, and commas separate segments. Each number is a
    /// delta from the previous segment.</summary>
    /// <param name="count">The result of <see cref="CountIn"/>.</param>
    /// <param name="sources">The number of sources in the map.</param>
    /// <exception cref="FormatException">The text is malformed.</exception>
    public static Mapping[] ReadAll(ReadOnlySpan<char> text, int count, int sources)
    {
        var (places, next, line) = (new Mapping[count], 0, 0);
        Span<int> sums = [0, 0, 1, 0, 0];
        foreach (var ofLine in text.Split(';'))
        {
            (line, sums[0]) = (line + 1, 0);
            foreach (var segment in text[ofLine].Split(','))
            {
                var numbers = text[ofLine][segment];
                var fields = 0;
                for (; !numbers.IsEmpty && fields < FieldsMax; fields++) sums[fields] += ReadNumber(ref numbers);
                if (fields == 0) continue;
                if (!numbers.IsEmpty || (uint)sums[1] >= sources)
                    throw new FormatException($"a mapping of line {line} has too many numbers, or no source");
                places[next++] = new(line, sums[0], sums[1], sums[2], sums[3], fields == FieldsMax ? sums[4] : -1);
            }
        }

        return places;
    }

    /// <returns>The last mapping at or before the position. Null before the first mapping and after the last
    /// line.</returns>
    public static Mapping? Find(Mapping[] places, long line, long column)
    {
        var before = CountWhile(places, place => place.Line < line || (place.Line == line && place.Column < column));
        if (before < places.Length && places[before].Line == line && places[before].Column == column)
            return places[before];
        return before == 0 || (before == places.Length && places[^1].Line != line) ? null : places[before - 1];
    }

    /// <param name="sorted">A list in which all elements that satisfy <paramref name="holds"/> come first.</param>
    public static int CountWhile<T>(IReadOnlyList<T> sorted, Func<T, bool> holds)
    {
        var (low, high) = (0, sorted.Count);
        while (low < high)
        {
            var middle = low + (high - low) / 2;
            if (holds(sorted[middle])) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    /// <summary>Reads a Base64 VLQ number: five bits per digit, least significant first. The lowest bit is the
    /// sign.</summary>
    private static int ReadNumber(ref ReadOnlySpan<char> text)
    {
        var bits = 0L;
        for (var shift = 0; shift < 32 && !text.IsEmpty; shift += DigitBits)
        {
            var digit = Digits.IndexOf(text[0], StringComparison.Ordinal);
            if (digit < 0) break;
            text = text[1..];
            bits |= (long)(digit % GoesOn) << shift;
            if (digit < GoesOn) return (int)((bits & 1) == 0 ? bits >> 1 : -(bits >> 1));
        }

        throw new FormatException("a mapping contains an invalid number");
    }
}
