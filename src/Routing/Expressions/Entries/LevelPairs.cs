using System.Buffers;
using System.Text;

namespace Weir.Routing.Expressions.Entries;

/// <summary>A level key with its value, in any notation. It counts only as a field of the record itself. In a
/// sentence, a query or a printed object, it is data.</summary>
internal static class LevelPairs
{
    /// <summary>Words between the time and the fields of a record: a host and a program.</summary>
    private const int HeaderWordsMax = 2;

    private static readonly SearchValues<byte> TokenEnds = SearchValues.Create(" \t,;|{}()[]\"'`"u8);

    private static readonly SearchValues<byte> NameMarks = SearchValues.Create("0123456789=:./-_@>"u8);

    public static bool IsKey(ReadOnlySpan<byte> word) =>
        word is [(byte)'l' or (byte)'L' or (byte)'s' or (byte)'S', _, _, ..]
        && (Ascii.EqualsIgnoreCase(word, "level") || Ascii.EqualsIgnoreCase(word, "lvl")
            || Ascii.EqualsIgnoreCase(word, "severity") || Ascii.EqualsIgnoreCase(word, "levelname")
            || Ascii.EqualsIgnoreCase(word, "severity_text"));

    /// <param name="before">The text before a level key.</param>
    public static LineLevel Read(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        var startsField = before.IsEmpty || " \t,;|:[({"u8.Contains(before[^1]);
        if (!startsField || LevelWords.IsInUrl(before)) return LineLevel.Unknown;
        var value = TakeValue(after, out var rest);
        var isPinoNumber = value.Length == 2 && before.Contains((byte)'{') && IsBesideMessage(before, after);
        var level = isPinoNumber ? LevelNames.OfBeginning(value) : LevelNames.Find(value).Level;
        return level != LineLevel.Unknown && IsField(before, rest) ? level : LineLevel.Unknown;
    }

    /// <summary>Reads one line of a record that is printed over several.</summary>
    public static LineLevel OfMember(ReadOnlySpan<byte> line)
    {
        line = line.TrimStart(" \t:"u8);
        var sign = line.IndexOfAny((byte)':', (byte)'=');
        var isLevel = sign > 0 && IsKey(line[..sign].Trim(" \"'"u8));
        return isLevel ? LevelNames.Find(TakeValue(line[sign..], out _)).Level : LineLevel.Unknown;
    }

    private static ReadOnlySpan<byte> TakeValue(ReadOnlySpan<byte> after, out ReadOnlySpan<byte> rest)
    {
        rest = after.TrimStart((byte)' ');
        if (rest is not [(byte)'=' or (byte)':', ..]) return default;
        // In logfmt, a space after the sign ends an empty value.
        var value = rest[1..].TrimStart(after.StartsWith("= "u8) ? default : " >:\"'"u8);
        var length = 0;
        while (length < value.Length && LevelWords.IsWordByte(value[length])) length++;
        rest = value[length..];
        return value[..length];
    }

    /// <param name="after">The text after the value.</param>
    private static bool IsField(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        var depth = before.Count((byte)'{') - before.Count((byte)'}');
        if (depth > 1 || (depth == 1 && before[..before.LastIndexOf((byte)'{')] is [.., (byte)'=']))
        {
            var outerNamesMessage = NamesMessage(before[..before.LastIndexOf((byte)'{')])
                || NamesMessage(after[(after.IndexOf((byte)'}') + 1)..]);
            if (outerNamesMessage || !IsBesideMessage(before, after)) return false;
        }

        // One pair alone is a line of a list of settings, or of a query. An indented one can be the field of a record,
        // which a search finds by this line.
        if (before.IsEmpty && !after.ContainsAnyExcept(" \"',;"u8)) return false;
        var words = CountWords(before);
        if (words == 0 || words > HeaderWordsMax) return words == 0;
        if (before[^1] == '[' && after is [(byte)']', ..]) return true;
        return HasKey(after, "msg"u8) || (new LineHeader(before).HasTime && IsBesideMessage(before, after));
    }

    /// <summary>Counts the words that are neither a key, a value nor a usual part of a header.</summary>
    private static int CountWords(ReadOnlySpan<byte> text)
    {
        var words = 0;
        var isAfterLabel = false;
        for (var at = 0; at < text.Length;)
        {
            var rest = text[at..];
            var length = rest.IndexOfAny(TokenEnds);
            if (length == 0)
            {
                // The label of an object names its subject: "Config: {".
                if (isAfterLabel && rest[0] == '{') words++;
                isAfterLabel &= rest[0] == ' ';
                var groupEnd = rest[0] == '[' ? rest.IndexOf((byte)']') : -1;
                at = (groupEnd > 0 ? at + groupEnd : LevelWords.SkipQuoted(text, at)) + 1;
                continue;
            }

            var token = length < 0 ? rest : rest[..length];
            var after = rest[token.Length..];
            at += token.Length;
            // A message without quotes ends at the next separator.
            var isMessage = NamesMessage(token) && after.TrimStart((byte)' ') is [>= (byte)'A' and <= (byte)'z', ..];
            if (isMessage && after.IndexOfAny(",;|\t"u8) > 0) at += after.IndexOfAny(",;|\t"u8);
            var isLabel = token is [_, .., (byte)':'] && !isMessage;
            if (isAfterLabel ? isLabel || token.Contains((byte)'=') : IsWord(token, after)) words++;
            isAfterLabel = isLabel;
        }

        return isAfterLabel ? words + 1 : words;
    }

    private static bool IsWord(ReadOnlySpan<byte> token, ReadOnlySpan<byte> after) =>
        !token.ContainsAny(NameMarks) && !Timestamps.IsDateWord(token) && !token.SequenceEqual("UTC"u8)
        && after is not [(byte)'[', ..] && after.TrimStart((byte)' ') is not [(byte)'|' or (byte)'\t', ..];

    private static bool IsBesideMessage(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        var end = after.IndexOf((byte)'}');
        return NamesMessage(before[(before.LastIndexOf((byte)'{') + 1)..])
            || NamesMessage(end < 0 ? after : after[..end]);
    }

    private static bool NamesMessage(ReadOnlySpan<byte> text) =>
        HasKey(text, "msg"u8) || HasKey(text, "essage"u8) || HasKey(text, "event"u8) || HasKey(text, "\"text"u8);

    private static bool HasKey(ReadOnlySpan<byte> text, ReadOnlySpan<byte> name)
    {
        var at = text.IndexOf(name);
        return at >= 0 && text[(at + name.Length)..].TrimStart("\"'"u8) is [(byte)'=' or (byte)':', ..];
    }
}
