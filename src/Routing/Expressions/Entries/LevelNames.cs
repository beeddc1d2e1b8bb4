using System.Buffers;
using System.Text;

namespace Weir.Routing.Expressions.Entries;

/// <summary>How a word must be written to name a level.</summary>
internal enum LevelSpelling : byte
{
    /// <summary>The word names a level however it is written: <c>error</c>, <c>WRN</c>.</summary>
    Any,

    /// <summary>The word names a level only in a header, and there only in capitals, in brackets or before a colon.
    /// Otherwise it is an ordinary English word, such as <c>fail</c>. Java's <c>SEVERE</c> is the exception: in
    /// capitals, it counts anywhere in the line.</summary>
    Marked,

    /// <summary>The word names a level only in a header and in capitals. Otherwise it may name a module, such as
    /// <c>config</c>.</summary>
    Capitals,
}

/// <param name="Level">Unknown if the word is not the name of a level.</param>
internal readonly record struct LevelName(LineLevel Level, LevelSpelling Spelling = LevelSpelling.Any);

/// <summary>The words, letters and numbers that loggers use for levels.</summary>
internal static class LevelNames
{
    /// <summary>The length of the longest name, "informational".</summary>
    private const int LengthMax = 13;

    // The values of labels and fields are matched by prefix, because slog writes levels such as ERROR+2.
    private static readonly (string Beginning, LineLevel Level)[] Beginnings =
    [
        ("inf", LineLevel.Info), ("notice", LineLevel.Info), ("err", LineLevel.Error), ("warn", LineLevel.Warn),
        ("wrn", LineLevel.Warn), ("debug", LineLevel.Debug), ("dbg", LineLevel.Debug), ("trace", LineLevel.Trace),
        ("trc", LineLevel.Trace), ("crit", LineLevel.Critical), ("fatal", LineLevel.Fatal), ("panic", LineLevel.Fatal),
        ("emerg", LineLevel.Fatal), ("alert", LineLevel.Fatal),
    ];

    public static LevelName Find(ReadOnlySpan<byte> word)
    {
        if (word.Length is < 3 or > LengthMax) return default;
        Span<char> lower = stackalloc char[LengthMax];
        if (Ascii.ToLower(word, lower, out var length) != OperationStatus.Done) return default;
        return lower[..length] switch
        {
            "info" or "inf" or "notice" => new(LineLevel.Info),
            "error" or "err" or "erro" or "eror" => new(LineLevel.Error),
            "warn" or "warning" or "wrn" => new(LineLevel.Warn),
            "debug" or "dbg" or "dbug" or "debu" => new(LineLevel.Debug),
            "trace" or "trc" or "trce" => new(LineLevel.Trace),
            "critical" or "crit" or "dpanic" => new(LineLevel.Critical),
            "fatal" or "ftl" or "panic" or "emerg" => new(LineLevel.Fatal),
            "information" or "informational" or "note" or "success" => new(LineLevel.Info, LevelSpelling.Marked),
            "fail" or "severe" => new(LineLevel.Error, LevelSpelling.Marked),
            "deprecated" => new(LineLevel.Warn, LevelSpelling.Marked),
            "verbose" or "vrb" or "silly" => new(LineLevel.Trace, LevelSpelling.Marked),
            "emergency" => new(LineLevel.Fatal, LevelSpelling.Marked),
            "log" or "config" => new(LineLevel.Info, LevelSpelling.Capitals),
            "fine" => new(LineLevel.Debug, LevelSpelling.Capitals),
            "finer" or "finest" or "trac" => new(LineLevel.Trace, LevelSpelling.Capitals),
            "alert" or "fata" or "pani" or "pnc" => new(LineLevel.Fatal, LevelSpelling.Capitals),
            ['d', 'e', 'b', 'u', 'g', >= '1' and <= '9'] => new(LineLevel.Debug),
            ['t', 'r', 'a', 'c', 'e', >= '1' and <= '9'] => new(LineLevel.Trace),
            _ => default,
        };
    }

    /// <summary>The level that a label, metadata or a level field names.</summary>
    public static LineLevel OfValue(ReadOnlySpan<byte> value)
    {
        if (value.Length == 1) return OfLetter(value[0]);
        var named = Find(value).Level;
        return named != LineLevel.Unknown ? named : OfBeginning(value);
    }

    /// <summary>Finds a level by the prefix of its value. Accepts only the usual names, and the numbers of Pino and
    /// Bunyan.</summary>
    public static LineLevel OfBeginning(ReadOnlySpan<byte> value)
    {
        foreach (var (beginning, level) in Beginnings)
            if (value.Length >= beginning.Length && Ascii.EqualsIgnoreCase(value[..beginning.Length], beginning))
                return level;
        if (value is not [>= (byte)'1' and <= (byte)'6', (byte)'0']) return LineLevel.Unknown;
        return value[0] == '6' ? LineLevel.Fatal : (LineLevel)(value[0] - '0');
    }

    public static LineLevel OfLetter(byte letter) => (char)letter switch
    {
        'V' => LineLevel.Trace,
        'D' => LineLevel.Debug,
        'I' => LineLevel.Info,
        'W' => LineLevel.Warn,
        'E' => LineLevel.Error,
        'F' => LineLevel.Fatal,
        _ => LineLevel.Unknown,
    };

    /// <summary>Converts an RFC 5424 severity to a level.</summary>
    public static LineLevel OfSyslog(int severity) => severity switch
    {
        0 or 1 => LineLevel.Fatal,
        2 => LineLevel.Critical,
        3 => LineLevel.Error,
        4 => LineLevel.Warn,
        5 or 6 => LineLevel.Info,
        7 => LineLevel.Debug,
        _ => LineLevel.Unknown,
    };

    /// <summary>Converts an HTTP status to a level.</summary>
    public static LineLevel OfStatus(int status) => status >= 500 ? LineLevel.Error : LineLevel.Info;

    public static bool IsInCapitals(ReadOnlySpan<byte> word) => !word.ContainsAnyInRange((byte)'a', (byte)'z');
}
