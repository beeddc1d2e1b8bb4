using System.Runtime.CompilerServices;
using System.Text;

namespace Weir.Routing.Expressions.Entries;

/// <summary>Finds a level word that stands out in a line's text, as the last resort of level detection. The word must
/// be in capitals, in brackets, before a colon or the value of a level key, and outside URLs, paths and
/// quotes.</summary>
internal static class LevelWords
{
    /// <summary>Only this many bytes at the start of a line are searched. Later text is payload, and does not state the
    /// line's level.</summary>
    private const int BytesMax = 1024;

    public static LineLevel Find(ReadOnlySpan<byte> line) => Find(line, readsWords: true);

    /// <summary>Finds only a level key with its value, in any notation: <c>'level': 'error'</c>.</summary>
    public static LineLevel FindPair(ReadOnlySpan<byte> line) => Find(line, readsWords: false);

    /// <summary>A quick test for a level key, so that most records without a level skip a second pass.</summary>
    public static bool MayHaveKey(ReadOnlySpan<byte> text) =>
        text.IndexOf("evel"u8) >= 0 || text.IndexOf("lvl"u8) >= 0 || text.IndexOf("everity"u8) >= 0
        || text.IndexOf("EVE"u8) >= 0;

    /// <summary>Whether the text after <c>error:</c> is a value such as nil, none or 0, which means that no error
    /// occurred.</summary>
    public static bool IsNothing(ReadOnlySpan<byte> after)
    {
        var value = after.TrimStart((byte)' ');
        var length = value.IndexOfAny(",;)}"u8);
        if (length >= 0) value = value[..length];
        return value.StartsWith("<nil>"u8) || value.SequenceEqual("0"u8) || Ascii.EqualsIgnoreCase(value, "nil")
            || Ascii.EqualsIgnoreCase(value, "null") || Ascii.EqualsIgnoreCase(value, "none")
            || Ascii.EqualsIgnoreCase(value, "false");
    }

    private static LineLevel Find(ReadOnlySpan<byte> line, bool readsWords)
    {
        var end = Math.Min(line.Length, BytesMax);
        for (var at = 0; at < end;)
        {
            var start = at;
            var level = LineLevel.Unknown;
            if (IsWordByte(line[at]))
            {
                while (at < line.Length && IsWordByte(line[at])) at++;
                if (LevelPairs.IsKey(line[start..at])) level = LevelPairs.Read(line[..start], line[at..]);
                else if (readsWords) level = Judge(line[..start], line[start..at], line[at..]);
            }
            else
            {
                at = SkipQuoted(line, at) + 1;
                if (at > start + 1 && at < line.Length && LevelPairs.IsKey(line[(start + 1)..(at - 1)]))
                    level = LevelPairs.Read(line[..start], line[at..]);
            }

            if (level != LineLevel.Unknown) return level;
        }

        return LineLevel.Unknown;
    }

    private static LineLevel Judge(ReadOnlySpan<byte> before, ReadOnlySpan<byte> word, ReadOnlySpan<byte> after)
    {
        if (word.Length < 3 || after is [(byte)'=', ..]) return LineLevel.Unknown;
        if (word.SequenceEqual("panic"u8) && before.EndsWith("Kernel "u8)) return LineLevel.Fatal;
        var isInCapitals = word[1] <= 'Z' && LevelNames.IsInCapitals(word);
        var isInBrackets = before is [.., (byte)'['] && after is [(byte)']', ..];
        var colon = after.StartsWith(" : "u8) ? 1 : 0;
        var hasColon = after[colon..] is [(byte)':', ..] && !after.StartsWith("::"u8);
        if ((hasColon || after.StartsWith(" [E"u8)) && IsException(before, word, after)) return LineLevel.Error;
        if (!isInCapitals && !isInBrackets && !hasColon) return LineLevel.Unknown;

        var name = LevelNames.Find(word);
        var isName = name.Spelling == LevelSpelling.Any || word.SequenceEqual("SEVERE"u8);
        if (name.Level == LineLevel.Unknown || !isName || IsPartOfName(before, after)) return LineLevel.Unknown;
        if (isInCapitals || isInBrackets) return IsSetting(before) ? LineLevel.Unknown : name.Level;
        // Ignore the level words in phrases such as "stack trace:" and "more info:".
        var endsPhrase = name.Level == LineLevel.Trace || before.EndsWith("ore "u8);
        return endsPhrase || IsNothing(after[(colon + 1)..]) ? LineLevel.Unknown : name.Level;
    }

    /// <summary>Whether the word is the name of an exception in the middle of a line, as <c>console.error('Lookup
    /// failed:', error)</c> prints it.</summary>
    private static bool IsException(ReadOnlySpan<byte> before, ReadOnlySpan<byte> word, ReadOnlySpan<byte> after) =>
        before is [.., (byte)' '] && char.IsAsciiLetterUpper((char)word[0])
        && (word.EndsWith("Error"u8) || word.EndsWith("Exception"u8)) && !word.StartsWith("Last"u8)
        && after is [_, (byte)' ' or (byte)'[', >= (byte)'A', ..] && !IsNothing(after[1..])
        && !after.StartsWith(": true"u8);

    /// <summary>Whether the level word is the value of a setting: "Setting the log level to DEBUG", "level set to
    /// ERROR", "with level: ERROR".</summary>
    private static bool IsSetting(ReadOnlySpan<byte> before) =>
        ((before.EndsWith(" to "u8) || before.EndsWith(" is "u8)) && before.IndexOf("evel "u8) >= 0)
        || (before.EndsWith(" level: "u8) && before[..^" level: ".Length] is [.., >= (byte)'a' and <= (byte)'z']);

    public static bool IsInUrl(ReadOnlySpan<byte> before)
    {
        var head = before[(before.LastIndexOfAny(" \t\"'"u8) + 1)..];
        return head is [(byte)'/', ..] || head.Contains((byte)'?') || head.IndexOf("://"u8) >= 0;
    }

    /// <summary>Whether the word belongs to a URL, a path, a qualified name or the value of a pair.</summary>
    private static bool IsPartOfName(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        var head = before[(before.LastIndexOfAny(" \t|"u8) + 1)..];
        var isCsvField = head is [.., (byte)','] && after is [(byte)',', ..] && !head.Contains((byte)'=');
        if (isCsvField && !IsInUrl(before)) return false;
        var length = after.IndexOfAny(" \t|:]"u8);
        var tail = length < 0 ? after : after[..length];
        if (head.IndexOfAny("/\\="u8) >= 0 || tail.IndexOfAny((byte)'/', (byte)'\\') >= 0) return true;
        // this hyphen separates a timestamp from the level
        if (head is [.., >= (byte)'0' and <= (byte)'9', (byte)'-']) return false;
        return head is [.., (byte)'.' or (byte)'-' or (byte)'@' or (byte)'$'] || head.EndsWith("::"u8)
            || (tail is [(byte)'.' or (byte)'-', var next, ..] && IsWordByte(next));
    }

    /// <returns>The index of the closing quote if a quote opens at <paramref name="at"/>; otherwise
    /// <paramref name="at"/>.</returns>
    public static int SkipQuoted(ReadOnlySpan<byte> line, int at)
    {
        if (line[at] == '"') return RecordReader.FindQuote(line, at + 1);
        var opens = line[at] is (byte)'\'' or (byte)'`' && (at == 0 || !IsWordByte(line[at - 1]));
        return opens ? at + 1 + line[(at + 1)..].IndexOf(line[at]) : at;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)] // inlined, because it runs for every byte
    public static bool IsWordByte(byte one) => char.IsAsciiLetterOrDigit((char)one) || one == '_' || one >= 0x80;
}
