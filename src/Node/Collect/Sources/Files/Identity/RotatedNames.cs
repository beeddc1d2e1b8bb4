using System.Buffers;
using System.Text;

namespace Weir.Node.Collect.Sources.Files.Identity;

/// <summary>How the name of a file relates to <c>app.log</c>, from the weakest relation to the strongest.</summary>
internal enum Kinship : byte
{
    /// <summary><c>app-debug.log</c>: probably another log.</summary>
    None,

    /// <summary><c>app.log.trace</c>: another log, or a copy.</summary>
    Suffixed,

    /// <summary><c>app-2.log</c>: rotated, or the log of a second worker.</summary>
    Numbered,

    /// <summary><c>app.old</c>, <c>app.1</c>, <c>app-Mon.log</c>: named as scripts name their copies.</summary>
    Backup,

    /// <summary><c>app.log.1</c>, <c>app-2026-03-01.log</c>, <c>app.log.old</c>, <c>app.log.gz</c>.</summary>
    Rotated,

    /// <summary><c>app.log</c>.</summary>
    Self,
}

/// <summary>Classifies the names that rotation gives to files.</summary>
internal static class RotatedNames
{
    /// <summary>A number in a file name counts as a date if it has at least this many digits. A process id has at most
    /// seven.</summary>
    private const int DateDigitsMin = 8;

    private static readonly SearchValues<char> Dates = SearchValues.Create("0123456789.-_:TZ");
    private static readonly SearchValues<char> Separators = SearchValues.Create("0123456789.-_:~ ");

    private static readonly HashSet<string> DateWords = new(
        ("mon tue wed thu fri sat sun monday tuesday wednesday thursday friday saturday sunday "
            + "jan feb mar apr may jun jul aug sep oct nov dec").Split(' '),
        StringComparer.OrdinalIgnoreCase);

    private static readonly HashSet<string> BackupWords = new(
        [.. "old bak backup prev previous copy orig save saved last yesterday archive".Split(' '), .. DateWords],
        StringComparer.OrdinalIgnoreCase);

    public static bool IsCompressed(ReadOnlySpan<char> name) =>
        Path.GetExtension(name) is ".gz" or ".bz2" or ".xz" or ".zst" or ".zip" or ".lz4" or ".z" or ".Z";

    public static ReadOnlySpan<char> TrimCompression(ReadOnlySpan<char> name) =>
        IsCompressed(name) ? name[..name.LastIndexOf('.')] : name;

    /// <summary>Whether a name is the log's whole name plus a number or date, apart from compression.</summary>
    public static bool ExtendsName(ReadOnlySpan<char> name, ReadOnlySpan<char> original)
    {
        name = TrimCompression(name);
        return name.StartsWith(original, StringComparison.Ordinal) && IsNumber(name[original.Length..]);
    }

    /// <summary>Whether a name has enough digits for a date, besides those of the log's name.</summary>
    public static bool AddsDate(ReadOnlySpan<char> name, ReadOnlySpan<char> original) =>
        CountDigits(name) - CountDigits(original) >= DateDigitsMin;

    /// <summary>Replaces each number, weekday and month in a file's name with a slash, and removes the extension of a
    /// compressor. The files of one rotation have the same scheme.</summary>
    public static string GetScheme(string path)
    {
        var scheme = new StringBuilder();
        var rest = TrimCompression(Path.GetFileName(path.AsSpan()));
        while (!rest.IsEmpty)
        {
            var isNumber = char.IsAsciiDigit(rest[0]);
            var length = 0;
            while (length < rest.Length && (isNumber ? char.IsAsciiDigit(rest[length]) : char.IsLetter(rest[length])))
                length++;
            var part = rest[..Math.Max(1, length)];
            scheme.Append(isNumber || DateWords.Contains(part.ToString()) ? "/" : part);
            rest = rest[part.Length..];
        }

        return scheme.ToString();
    }

    public static Kinship Classify(ReadOnlySpan<char> name, ReadOnlySpan<char> original)
    {
        if (name.SequenceEqual(original)) return Kinship.Self;
        if (IsCompressed(name))
        {
            if (IsCompressed(original)) return Kinship.None;
            name = Path.GetFileNameWithoutExtension(name);
            if (name.SequenceEqual(original)) return Kinship.Rotated;
        }

        var extension = Path.GetExtension(original);
        var stem = original[..^extension.Length];
        if (!name.StartsWith(stem, StringComparison.Ordinal)) return Kinship.None;
        var added = name[stem.Length..];
        if (added.StartsWith(extension.IsEmpty ? "." : extension, StringComparison.Ordinal))
            return ClassifySuffix(added[extension.Length..]);
        if (added.EndsWith(extension, StringComparison.Ordinal)) return ClassifyInfix(added[..^extension.Length]);
        if (added.EndsWith(".txt", StringComparison.Ordinal)) added = added[..^".txt".Length];
        return IsBackup(added) ? Kinship.Backup : Kinship.None;
    }

    private static Kinship ClassifySuffix(ReadOnlySpan<char> added)
    {
        if (added is "~" || IsNumber(added) || (!added.IsEmpty && added[1..] is "old" or "bak" or "prev"))
            return Kinship.Rotated;
        return IsBackup(added) ? Kinship.Backup : Kinship.Suffixed;
    }

    /// <summary>Classifies text added before the extension. Other logs differ there too, so only a date proves a
    /// rotation.</summary>
    private static Kinship ClassifyInfix(ReadOnlySpan<char> added)
    {
        if (!IsNumber(added)) return IsBackup(added) ? Kinship.Backup : Kinship.None;
        return CountDigits(added) < DateDigitsMin ? Kinship.Numbered : Kinship.Rotated;
    }

    private static int CountDigits(ReadOnlySpan<char> name)
    {
        var digits = 0;
        foreach (var character in name)
            if (char.IsAsciiDigit(character)) digits++;
        return digits;
    }

    private static bool IsNumber(ReadOnlySpan<char> added) =>
        added.Length > 1 && added.ContainsAnyInRange('0', '9') && !added.ContainsAnyExcept(Dates);

    private static bool IsBackup(ReadOnlySpan<char> added)
    {
        // A backup suffix starts with a separator, and has no number before a further extension. Names such as app2.old
        // and app-2.log.1 belong to the logs of other workers.
        if (added is not ['.' or '-' or '_' or '~', ..]) return false;
        if (added.LastIndexOf('.') > 0 && char.IsAsciiDigit(added[1])) return false;
        var words = BackupWords.GetAlternateLookup<ReadOnlySpan<char>>();
        foreach (var word in added.SplitAny(Separators))
            if (!added[word].IsEmpty && !words.Contains(added[word])) return false;
        return true;
    }
}
