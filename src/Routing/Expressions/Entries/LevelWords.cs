using System.Runtime.CompilerServices;
using System.Text;

namespace Weir.Routing.Expressions.Entries;

/// <summary>The last resort of the level rule: a level word that stands out in the text. It is in capitals, in
/// brackets, before a colon or after <c>level=</c>, and outside URLs, paths and quotes.</summary>
internal static class LevelWords
{
    /// <summary>Bytes of a line that are searched. Beyond them comes payload, not a statement about the line.</summary>
    private const int BytesMax = 1024;

    public static LineLevel Find(ReadOnlySpan<byte> line)
    {
        var end = Math.Min(line.Length, BytesMax);
        for (var at = 0; at < end;)
        {
            if (!IsWordByte(line[at]))
            {
                at = SkipQuoted(line, at) + 1;
                continue;
            }

            var start = at;
            while (at < line.Length && IsWordByte(line[at])) at++;
            var level = Judge(line[..start], line[start..at], line[at..]);
            if (level != LineLevel.Unknown) return level;
        }

        return LineLevel.Unknown;
    }

    /// <summary>Whether the text after <c>error:</c> says that there is none.</summary>
    public static bool IsNothing(ReadOnlySpan<byte> after)
    {
        var value = after.TrimStart((byte)' ');
        var length = value.IndexOfAny(",;)}"u8);
        if (length >= 0) value = value[..length];
        return value.StartsWith("<nil>"u8) || value.SequenceEqual("0"u8) || Ascii.EqualsIgnoreCase(value, "nil")
            || Ascii.EqualsIgnoreCase(value, "null") || Ascii.EqualsIgnoreCase(value, "none")
            || Ascii.EqualsIgnoreCase(value, "false");
    }

    private static LineLevel Judge(ReadOnlySpan<byte> before, ReadOnlySpan<byte> word, ReadOnlySpan<byte> after)
    {
        if (word.Length < 3) return LineLevel.Unknown;
        if (after is [(byte)'=', ..]) return before is [] or [.., (byte)' '] ? OfPair(word, after[1..]) : default;
        var isInCapitals = word[1] <= 'Z' && LevelNames.IsInCapitals(word);
        var isInBrackets = before is [.., (byte)'['] && after is [(byte)']', ..];
        var colon = after.StartsWith(" : "u8) ? 1 : 0;
        var hasColon = after[colon..] is [(byte)':', ..] && !after.StartsWith("::"u8);
        if (!isInCapitals && !isInBrackets && !hasColon) return LineLevel.Unknown;

        var name = LevelNames.Find(word);
        var isName = name.Spelling == LevelSpelling.Any || word.SequenceEqual("SEVERE"u8);
        if (name.Level == LineLevel.Unknown || !isName || IsPartOfName(before, after)) return LineLevel.Unknown;
        if (isInCapitals || isInBrackets) return IsSetting(before) ? LineLevel.Unknown : name.Level;
        // "stack trace:" and "more info:" end a phrase.
        var endsPhrase = name.Level == LineLevel.Trace || before.EndsWith("ore "u8);
        return endsPhrase || IsNothing(after[(colon + 1)..]) ? LineLevel.Unknown : name.Level;
    }

    /// <summary>"Setting the log level to DEBUG", "level set to ERROR".</summary>
    private static bool IsSetting(ReadOnlySpan<byte> before) =>
        (before.EndsWith(" to "u8) || before.EndsWith(" is "u8)) && before.IndexOf("evel "u8) >= 0;

    private static LineLevel OfPair(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rest)
    {
        var isLevel = Ascii.EqualsIgnoreCase(key, "level") || Ascii.EqualsIgnoreCase(key, "lvl")
            || Ascii.EqualsIgnoreCase(key, "severity");
        if (!isLevel) return LineLevel.Unknown;
        rest = rest.TrimStart((byte)'"');
        var length = 0;
        while (length < rest.Length && IsWordByte(rest[length])) length++;
        return LevelNames.Find(rest[..length]).Level;
    }

    /// <summary>Whether the word belongs to a URL, a path, a qualified name or the value of a pair.</summary>
    private static bool IsPartOfName(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        var head = before[(before.LastIndexOfAny(" \t|"u8) + 1)..];
        var length = after.IndexOfAny(" \t|:]"u8);
        var tail = length < 0 ? after : after[..length];
        if (head.IndexOfAny("/\\="u8) >= 0 || tail.IndexOfAny((byte)'/', (byte)'\\') >= 0) return true;
        if (head is [.., >= (byte)'0' and <= (byte)'9', (byte)'-']) return false; // a separator after a time
        return head is [.., (byte)'.' or (byte)'-' or (byte)'@' or (byte)'$'] || head.EndsWith("::"u8)
            || (tail is [(byte)'.' or (byte)'-', var next, ..] && IsWordByte(next));
    }

    /// <returns>The index of the closing quote if one opens here, else the same index.</returns>
    private static int SkipQuoted(ReadOnlySpan<byte> line, int at)
    {
        if (line[at] == '"') return LogRecord.FindQuote(line, at + 1);
        var opens = line[at] is (byte)'\'' or (byte)'`' && (at == 0 || !IsWordByte(line[at - 1]));
        return opens ? at + 1 + line[(at + 1)..].IndexOf(line[at]) : at;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)] // runs for every byte
    private static bool IsWordByte(byte one) => char.IsAsciiLetterOrDigit((char)one) || one == '_' || one >= 0x80;
}
