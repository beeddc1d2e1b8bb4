using System.Buffers;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;

namespace Weir.Routing.Expressions.Entries;

/// <summary>How severe a line is. The numbers are stored: add new ones at the end.</summary>
internal enum LineLevel : byte { Unknown, Trace, Debug, Info, Warn, Error, Critical, Fatal }

/// <summary>The one rule for the level of a line: its metadata, else its labels, else a field of its text, else the
/// first word that names a level. Allocates nothing.</summary>
internal static class LineLevels
{
    /// <summary>The metadata in which Loki stores it.</summary>
    public const string Detected = "detected_level";

    public const int Count = (int)LineLevel.Fatal + 1;

    private static readonly string[] Names =
        ["unknown", "trace", "debug", "info", "warn", "error", "critical", "fatal"];

    private static readonly string[] Fields = ["level", "severity", "lvl", "severity_text", "severitytext", Detected];

    private static readonly string[] Words =
        ["trace", "debug", "info", "warn", "warning", "error", "err", "critical", "fatal", "panic"];

    // Values of a field, by their beginnings.
    private static readonly (string Beginning, LineLevel Level)[] Values =
    [
        ("inf", LineLevel.Info), ("notice", LineLevel.Info), ("err", LineLevel.Error), ("warn", LineLevel.Warn),
        ("wrn", LineLevel.Warn), ("debug", LineLevel.Debug), ("dbg", LineLevel.Debug), ("trace", LineLevel.Trace),
        ("trc", LineLevel.Trace), ("crit", LineLevel.Critical), ("fatal", LineLevel.Fatal), ("panic", LineLevel.Fatal),
        ("emerg", LineLevel.Fatal), ("alert", LineLevel.Fatal),
    ];

    private static readonly SearchValues<byte> WordBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"u8);

    public static string NameOf(LineLevel level) => Names[(int)level];

    /// <summary>Whether a label or metadata of this name tells the level.</summary>
    public static bool IsField(string name)
    {
        foreach (var field in Fields)
            if (name.Equals(field, StringComparison.OrdinalIgnoreCase)) return true;
        return false;
    }

    /// <param name="ofStream">What <see cref="OfStream"/> says: ask it once a stream.</param>
    /// <param name="metadata">What <see cref="MetadataReader"/> reads.</param>
    public static LineLevel Of(LineLevel? ofStream, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line)
    {
        for (var pairs = new MetadataReader(metadata); pairs.Read();)
            if (!pairs.Value.IsEmpty && IsAny(pairs.Name, Fields)) return Parse(pairs.Value);
        return ofStream ?? OfText(line);
    }

    /// <returns>Null when no label tells it.</returns>
    public static LineLevel? OfStream(LabelSet stream)
    {
        foreach (var (name, value) in stream.Labels)
            if (IsField(name)) return Parse(value);
        return null;
    }

    /// <summary>The level that the value of a label names.</summary>
    public static LineLevel Parse(string value)
    {
        foreach (var (beginning, level) in Values)
            if (value.StartsWith(beginning, StringComparison.OrdinalIgnoreCase)) return level;
        return value is [var tens, '0'] ? OfNumber(tens) : LineLevel.Unknown;
    }

    public static LineLevel OfText(ReadOnlySpan<byte> line)
    {
        using var uncoloured = PlainText.StripColours(line);
        return OfWords(uncoloured.Bytes);
    }

    private static LineLevel OfWords(ReadOnlySpan<byte> line)
    {
        LineLevel? named = null;
        for (var word = TakeWord(ref line); !word.IsEmpty; word = TakeWord(ref line))
        {
            if (word.Length is < 3 or > 14) continue;
            if (IsAny(word, Fields) && ValueAt(line) is { IsEmpty: false } value) return Parse(value);
            if (named is null && IsAny(word, Words)) named = Parse(word);
        }

        return named ?? LineLevel.Unknown;
    }

    private static LineLevel Parse(ReadOnlySpan<byte> value)
    {
        foreach (var (beginning, level) in Values)
            if (value.Length >= beginning.Length && Ascii.EqualsIgnoreCase(value[..beginning.Length], beginning))
                return level;
        return value is [var tens, (byte)'0'] ? OfNumber((char)tens) : LineLevel.Unknown;
    }

    /// <summary>Pino and Bunyan write 10 to 60.</summary>
    private static LineLevel OfNumber(char tens) => tens switch
    {
        >= '1' and <= '5' => (LineLevel)(tens - '0'),
        '6' => LineLevel.Fatal,
        _ => LineLevel.Unknown,
    };

    private static ReadOnlySpan<byte> TakeWord(scoped ref ReadOnlySpan<byte> rest)
    {
        var start = rest.IndexOfAny(WordBytes);
        if (start < 0) return default;
        var word = rest[start..];
        if (word.IndexOfAnyExcept(WordBytes) is >= 0 and var length) word = word[..length];
        rest = rest[(start + word.Length)..];
        return word;
    }

    /// <summary>The word behind <c>=</c> or <c>": "</c>; empty when something else follows the name.</summary>
    private static ReadOnlySpan<byte> ValueAt(ReadOnlySpan<byte> rest)
    {
        if (rest is [(byte)'"', ..]) rest = rest[1..];
        rest = rest.TrimStart(" \t"u8);
        if (rest is not [(byte)'=' or (byte)':', ..]) return default;
        rest = rest[1..].TrimStart(" \t"u8);
        if (rest is [(byte)'"', ..]) rest = rest[1..];
        return rest.IndexOfAnyExcept(WordBytes) is >= 0 and var length ? rest[..length] : rest;
    }

    private static bool IsAny(ReadOnlySpan<byte> word, string[] names)
    {
        foreach (var name in names)
            if (word.Length == name.Length && Ascii.EqualsIgnoreCase(word, name)) return true;
        return false;
    }
}
