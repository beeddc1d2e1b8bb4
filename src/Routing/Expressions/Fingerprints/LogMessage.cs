using System.Buffers;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Finds the message of a line. <see cref="LineHeader"/> stops at the level, and many loggers write a thread,
/// ids or their own name after it.</summary>
internal static class LogMessage
{
    private const int FieldsMax = 16;

    private static readonly SearchValues<byte> Separators = SearchValues.Create(" \t|:-"u8);

    private static readonly SearchValues<byte> Letters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"u8);

    /// <param name="line">One line, without colours.</param>
    /// <param name="isRecord">The message is JSON or logfmt.</param>
    /// <returns>Empty if the line is only a header.</returns>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> line, out bool isRecord)
    {
        isRecord = false;
        if (StackTraces.Classify(line) != TracePart.None) return line;
        var priority = line.IndexOf((byte)'>');
        if (line is [(byte)'<', ..] && priority > 1 && Timestamps.IsDigits(line[1..priority]))
            line = line[(priority + 1)..];
        var header = new LineHeader(line);
        var rest = header.Message;
        // Without a timestamp or level, key=value pairs after other text are details of a plain message, and not a
        // record: "DB_TIMEOUT op=read".
        isRecord = header.Record.IsFound
            && (header.IsRecord || header.HasTime || header.Record.Level != LineLevel.Unknown);
        if (isRecord || rest.IsEmpty || StackTraces.IsStart(rest)) return rest;
        if (header.Level is not null) return SkipFields(SkipLevel(rest));
        if (!header.HasTime) return line;
        // Start the message after syslog's "program[pid]: ". A second name with a colon belongs to the message, such as
        // the unit in "systemd[1]: web.service: Failed".
        var tag = line[..^rest.Length].IndexOf("]: "u8);
        return tag < 0 ? rest : line[(tag + 3)..];
    }

    /// <summary>Skips the level at the start of the text, unless it is the first word of a sentence: "Error reading the
    /// file".</summary>
    private static ReadOnlySpan<byte> SkipLevel(ReadOnlySpan<byte> text)
    {
        var word = TakeField(text);
        var colon = word.IndexOf((byte)':');
        if (text[0] != '[' && colon > 0 && colon < word.Length - 1) // Python's ERROR:root:text
            return text[(colon + 1 + word[(colon + 1)..].IndexOf((byte)':') + 1)..];
        var isMark = word is [(byte)'[' or (byte)'(' or (byte)'<', ..] or [.., (byte)':'] or [_, (byte)'/', ..]
            || LevelNames.IsInCapitals(word) || text[word.Length..] is [(byte)'\t' or (byte)'|', ..];
        return isMark ? text[word.Length..] : text;
    }

    private static ReadOnlySpan<byte> SkipFields(ReadOnlySpan<byte> text)
    {
        var message = text = SkipSeparators(text);
        for (var fields = 0; fields < FieldsMax && !text.IsEmpty && !StackTraces.IsStart(text); fields++)
        {
            var field = TakeField(text);
            var after = text[field.Length..];
            text = SkipSeparators(after);
            // A number belongs to the header only if another header field follows it. In "ERROR 3 jobs failed", it
            // starts the message.
            if (Timestamps.IsDigits(field)) continue;
            if (!IsField(field, after)) break;
            message = text;
        }

        return message;
    }

    private static bool IsField(ReadOnlySpan<byte> field, ReadOnlySpan<byte> after)
    {
        if (field[0] is (byte)'[' or (byte)'(' or (byte)'<') return true;
        if (field[0] is (byte)'{' or (byte)'"' or (byte)'\'' or >= 0x80 || field.Contains((byte)'=')) return false;
        if (!field.ContainsAny(Letters)) return !field.ContainsAnyInRange((byte)0x80, (byte)0xFF);
        if (after.IsEmpty && field[^1] == ']') return true; // .NET: a category and the id of an event
        // A logger's name or a source location is a header field if it has a dot or "::", and a separator ends it.
        var isQualified = field.TrimEnd((byte)'.').Contains((byte)'.') || field.IndexOf("::"u8) > 0;
        var isEnded = field[^1] is (byte)':' or (byte)']' || after is [(byte)'\t', ..]
            || after.TrimStart((byte)' ') is [(byte)':' or (byte)'-' or (byte)'[' or (byte)'>', ..];
        return isQualified && isEnded && !field.EndsWith(".service:"u8);
    }

    /// <summary>Returns the first field of the text: a word, or brackets with their content.</summary>
    private static ReadOnlySpan<byte> TakeField(ReadOnlySpan<byte> text)
    {
        var kind = "[(<"u8.IndexOf(text[0]);
        var depth = 0;
        for (var at = 0; kind >= 0 && at < text.Length; at++)
        {
            if (text[at] == text[0]) depth++;
            else if (text[at] == "])>"u8[kind] && --depth == 0) return text[..(at + 1)];
        }

        var length = text[1..].IndexOfAny((byte)' ', (byte)'\t', (byte)'|');
        return length < 0 ? text : text[..(length + 1)];
    }

    private static ReadOnlySpan<byte> SkipSeparators(ReadOnlySpan<byte> text)
    {
        var start = text.IndexOfAnyExcept(Separators);
        return start < 0 ? default : text[start..];
    }
}
