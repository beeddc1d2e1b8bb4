using System.Text;

namespace Weir.Routing.Expressions.Entries;

/// <summary>Reads a level key and its value, in any notation. The pair states the level of its line, unless it belongs
/// to another object or <see cref="LevelMentions"/> finds that it is only data.</summary>
internal static class LevelPairs
{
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
        if (level == LineLevel.Unknown) return level;
        var sign = after[..^(value.Length + rest.Length)];
        return IsField(before, sign, rest) ? level : LineLevel.Unknown;
    }

    /// <summary>Reads the level from one line of a record that is printed over several lines.</summary>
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
        // Skip the spaces and quotes before the value, except after "key= ", which is an empty value in logfmt.
        var value = rest[1..].TrimStart(after.StartsWith("= "u8) ? default : " >:\"'"u8);
        var length = 0;
        while (length < value.Length && LevelWords.IsWordByte(value[length])) length++;
        rest = value[length..];
        return value[..length];
    }

    /// <param name="after">The text after the value.</param>
    private static bool IsField(ReadOnlySpan<byte> before, ReadOnlySpan<byte> sign, ReadOnlySpan<byte> after)
    {
        var depth = before.Count((byte)'{') - before.Count((byte)'}');
        if (depth > 1 || (depth == 1 && before[..before.LastIndexOf((byte)'{')] is [.., (byte)'=']))
        {
            var outerNamesMessage = NamesMessage(before[..before.LastIndexOf((byte)'{')])
                || NamesMessage(after[(after.IndexOf((byte)'}') + 1)..]);
            if (outerNamesMessage || !IsBesideMessage(before, after)) return false;
        }

        // An unindented key=value pair that is alone on its line belongs to a list of settings or to a query. An
        // indented pair still counts, because it can be a field of a multi-line record.
        if (before.IsEmpty && !after.ContainsAnyExcept(" \"',;"u8)) return false;
        if (LevelMentions.IsInQuery(before, sign) || LevelMentions.IsInCall(before)) return false;
        // Inside braces, the key counts only if the object is the log record. {key=value} is exempt, because Log4j
        // appends a record's fields in that form.
        if (depth > 0 && !sign.SequenceEqual("="u8)) return IsRecord(before, after);
        if (HasKey(after, "msg"u8)) return true;
        if (LevelMentions.IsInShellCommand(before) || LevelMentions.IsThreshold(before, sign, after)) return false;
        if (depth > 0 && LevelMentions.IsInSelector(before, after)) return false;
        return !LevelMentions.IsIntroduced(before) && !LevelMentions.IsContinued(after);
    }

    /// <summary>Whether the printed object around the key is the log record, and not the subject of a message.
    /// </summary>
    private static bool IsRecord(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        var prefix = before[..before.IndexOf((byte)'{')].TrimEnd((byte)' ');
        var followsWord = prefix.TrimEnd((byte)':') is [.., var last] && char.IsAsciiLetterLower((char)last);
        if (!followsWord || HasKey(after, "msg"u8)) return true;
        return (IsLoggerName(prefix) || new LineHeader(prefix).HasTime) && IsBesideMessage(before, after);
    }

    /// <summary>Whether the text looks like a logger's name, such as <c>shop.api</c>. An event name such as
    /// <c>ticket.created</c> does not.</summary>
    private static bool IsLoggerName(ReadOnlySpan<byte> text) =>
        text.Contains((byte)'.') && !text.ContainsAny(" :"u8) && !text.EndsWith("ed"u8);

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
