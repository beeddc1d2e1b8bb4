using System.Buffers;
using System.Buffers.Text;
using System.Text;

namespace Weir.Routing.Expressions.Entries;

/// <summary>Parses the header that a logger writes before the message: time, ids, tags and the level. Reads field by
/// field, and stops at the level or at the first word of the message, which may itself be the level.</summary>
internal ref struct LineHeader
{
    /// <summary>The most fields that are read. A syslog prefix followed by a logger's own header has about
    /// twelve.</summary>
    private const int FieldsMax = 24;

    private static readonly SearchValues<byte> WordEnds = SearchValues.Create(" \t|[("u8);

    private static readonly SearchValues<byte> Letters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ'"u8);

    private readonly ReadOnlySpan<byte> _line;
    private int _at;
    private Field _previous;
    private LineLevel _default; // the level to use unless a later field states one
    private bool _isEnded;
    private bool _isAfterTime;
    private bool _hasTag;
    private bool _hasPair;
    private bool _isRedis;

    /// <param name="line">One line, without colours.</param>
    public LineHeader(ReadOnlySpan<byte> line)
    {
        _line = line;
        for (var fields = 0; fields < FieldsMax && !_isEnded; fields++)
        {
            while (_at < line.Length && line[_at] is (byte)' ' or (byte)'\t' or (byte)'|') _at++;
            if (_at == line.Length) break;
            _previous = ReadField();
        }

        if (Level is null && Record.Level == LineLevel.Unknown && _default != LineLevel.Unknown) Level = _default;
    }

    private enum Field : byte { None, Time, Number, Other }

    /// <summary>The level that the header states, or null. Unknown if the line only adds details to an earlier
    /// line.</summary>
    public LineLevel? Level { get; private set; }

    /// <summary>Whether the header has a timestamp before any tag such as <c>name:</c>. A later timestamp may be the
    /// tag's value.</summary>
    public bool HasTime { get; private set; }

    /// <summary>The level is the first field.</summary>
    public bool StartsWithLevel { get; private set; }

    /// <summary>The level is in capitals or brackets, and is not the key of a value.</summary>
    public bool IsLevelTag { get; private set; }

    /// <summary>The JSON or logfmt record that follows the header in place of a plain message, if there is
    /// one.</summary>
    public LogRecord Record { get; private set; }

    /// <summary>The record is the whole line.</summary>
    public bool IsRecord { get; private set; }

    /// <summary>The rest of the line, starting at the field where reading stopped.</summary>
    public ReadOnlySpan<byte> Message { get; private set; }

    private Field ReadField()
    {
        var rest = _line[_at..];
        Message = rest;
        if (LogRecord.StartsJson(rest)) return EndAt(LogRecord.ReadJson(rest));
        switch ((char)rest[0])
        {
            case '"' or '\'' or '`': return End(null);
            case '[': return ReadGroup(rest, (byte)']');
            case '(': return ReadGroup(rest, (byte)')');
            case '<': return ReadGroup(rest, (byte)'>');
            case '{': return ReadGroup(rest, (byte)'}');
        }

        // A path or a URL ends only at whitespace, because a client can put any punctuation into it.
        var isPath = rest[0] == '/' || rest.StartsWith("http"u8);
        var length = isPath ? rest.IndexOfAny((byte)' ', (byte)'\t') : rest.IndexOfAny(WordEnds);
        var word = length < 0 ? rest : rest[..length];
        _at += word.Length;
        return char.IsAsciiDigit((char)word[0]) ? ReadNumber(word) : ReadWord(word, rest);
    }

    private Field ReadNumber(ReadOnlySpan<byte> word)
    {
        _isRedis |= word is [.., (byte)':', (byte)'M' or (byte)'S' or (byte)'C' or (byte)'X'];
        return Timestamps.IsTime(word) ? NoteTime() : Field.Number;
    }

    /// <param name="rest">The line from the word on.</param>
    private Field ReadWord(ReadOnlySpan<byte> word, ReadOnlySpan<byte> rest)
    {
        var after = rest[word.Length..];
        if (!_hasPair && word.Contains((byte)'='))
        {
            if (LevelMentions.IsInShellCommand(_line[..^rest.Length])) return End(null);
            _hasPair = true;
            var record = LogRecord.ReadLogfmt(rest);
            if (record.IsFound) return EndAt(record);
        }

        if (StackTraces.IsStart(rest)) return End(LineLevel.Error);
        var level = FindMark(word, after);
        if (level == LineLevel.Unknown) level = FindLevel(word, after);
        if (level != LineLevel.Unknown)
        {
            var isKey = word[^1] == ':' || after.StartsWith(" ="u8);
            IsLevelTag = word.Length > 2 && LevelNames.IsInCapitals(word) && !isKey && after is [(byte)' ', ..];
            return End(level);
        }

        if (word[^1] == ':')
        {
            _hasTag = true;
            return StackTraces.IsPostgresDetail(rest) ? End(LineLevel.Unknown) : Field.Other;
        }

        // The F or P after "stdout" or "stderr" is a container runtime's flag, not a level.
        if (word.StartsWith("std"u8) && after is [(byte)' ', (byte)'F' or (byte)'P', (byte)' ', ..])
        {
            _at += 2;
            return Field.Other;
        }

        return IsProse(word, after) ? End(null) : Field.Other;
    }

    /// <summary>Levels of one character: klog's <c>E0131</c>, Android's <c>E/Tag</c>, a letter after the time, and
    /// the mark of Redis.</summary>
    private LineLevel FindMark(ReadOnlySpan<byte> word, ReadOnlySpan<byte> after)
    {
        if (_isRedis && _previous == Field.Time && word.Length == 1)
        {
            if (word[0] is (byte)'.' or (byte)'-') return LineLevel.Debug;
            if (word[0] is (byte)'*' or (byte)'#') return word[0] == '*' ? LineLevel.Info : LineLevel.Warn;
        }

        var level = LevelNames.OfLetter(word[0]);
        if (level == LineLevel.Unknown) return level;
        var tail = word[1..];
        var isDate = tail.Length is 4 or 6 or 8 && Timestamps.IsDigits(tail);
        if (isDate && Timestamps.StartsWithClock(after.TrimStart((byte)' ')))
        {
            NoteTime();
            return level;
        }

        var isFirst = _previous == Field.None;
        var isPlaced = _isAfterTime && !_hasTag;
        var isMark = tail switch
        {
            [] => isPlaced,
            [(byte)'!'] or [(byte)'/', >= (byte)'A', _, ..] => isPlaced || isFirst,
            [(byte)':'] => isFirst && level is LineLevel.Error or LineLevel.Warn, // apt writes "E:" and "W:"
            _ => false,
        };
        return isMark ? level : LineLevel.Unknown;
    }

    private readonly LineLevel FindLevel(ReadOnlySpan<byte> word, ReadOnlySpan<byte> after)
    {
        var bare = word.TrimEnd(":,;!*-"u8).TrimStart("*-"u8);
        var hasColon = word[^1] == ':';
        var name = LevelNames.Find(bare);
        if (name.Level == LineLevel.Unknown) return FindInCompound(bare, hasColon);
        if (LevelNames.IsInCapitals(bare)) return name.Level;
        if (hasColon)
        {
            var isLevel = name.Spelling != LevelSpelling.Capitals && !LevelWords.IsNothing(after);
            return isLevel ? name.Level : LineLevel.Unknown;
        }

        // The word is no level if it is part of a sentence, as in "0 Error(s)", "1 warning generated" and "Debug mode
        // is off".
        var isCounted = after is [(byte)'(', ..] || (_previous == Field.Number && !_isAfterTime);
        var isSentence = name.Level < LineLevel.Warn && char.IsAsciiLetterUpper((char)bare[0])
            && after is [(byte)' ', >= (byte)'a' and <= (byte)'z', ..];
        return name.Spelling == LevelSpelling.Any && !isCounted && !isSentence ? name.Level : LineLevel.Unknown;
    }

    /// <summary>Finds the level in a compound word: Python's <c>ERROR:root:text</c> and <c>UserWarning:</c>, Monolog's
    /// <c>app.ERROR:</c>, and syslog's <c>daemon.err</c>.</summary>
    private static LineLevel FindInCompound(ReadOnlySpan<byte> word, bool hasColon)
    {
        if (hasColon && word.EndsWith("Warning"u8)) return LineLevel.Warn;
        var colon = word.IndexOf((byte)':');
        if (colon > 0)
            return LevelNames.IsInCapitals(word[..colon]) ? LevelNames.Find(word[..colon]).Level : LineLevel.Unknown;
        var dot = word.LastIndexOf((byte)'.');
        if (dot <= 0 || word.Contains((byte)'/')) return LineLevel.Unknown;
        var last = word[(dot + 1)..];
        var name = LevelNames.Find(last);
        if (name.Level == LineLevel.Unknown) return LineLevel.Unknown;
        if (!hasColon) return IsFacility(word[..dot]) && !last.SequenceEqual("log"u8) ? name.Level : LineLevel.Unknown;
        return LevelNames.IsInCapitals(last) && !last.SequenceEqual("LOG"u8) ? name.Level : LineLevel.Unknown;
    }

    private Field ReadGroup(ReadOnlySpan<byte> rest, byte closer)
    {
        var length = rest.IndexOf(closer);
        if (length < 0) return End(null);
        _at += length + 1;
        var text = rest[1..length].Trim((byte)' ');
        var mayBePriority = closer == '>' && _previous == Field.None && Timestamps.IsDigits(text);
        if (mayBePriority && Utf8Parser.TryParse(text, out byte priority, out _)) return ReadPriority(priority);
        if (text is [] or [(byte)'"' or (byte)'\'' or (byte)'/', ..]) return Field.Other;
        var isTime = Timestamps.IsIn(text);
        var name = FindInGroup(text, isTime);
        if (isTime) NoteTime();
        // Use the level only if no later field states one, because a word such as CONFIG may name a module.
        if (name.Spelling == LevelSpelling.Capitals) _default = name.Level;
        else if (name.Level != LineLevel.Unknown)
        {
            IsLevelTag = closer == ']' && rest[(length + 1)..] is not [(byte)':', ..];
            return End(name.Level);
        }

        return isTime ? Field.Time : Field.Other;
    }

    /// <summary>Reads a syslog priority. Notice and info apply only if the rest of the header states no level, because
    /// programs that are unaware of syslog get one of these priorities for all their lines.</summary>
    private Field ReadPriority(int priority)
    {
        var level = LevelNames.OfSyslog(priority % 8);
        StartsWithLevel = true;
        if (level != LineLevel.Info) return End(level);
        _default = level;
        return Field.Other;
    }

    /// <summary>Finds the level in bracketed text: <c>[error]</c>, <c>[core:error]</c>, <c>[main/INFO]</c>,
    /// <c>[08:00:00 FTL]</c>, <c>[E 08:00:00]</c>.</summary>
    private readonly LevelName FindInGroup(ReadOnlySpan<byte> text, bool isTime)
    {
        if (text.Length == 1) return new LevelName(_isAfterTime ? LevelNames.OfLetter(text[0]) : LineLevel.Unknown);
        if (isTime && text is [>= (byte)'A', (byte)' ', >= (byte)'0' and <= (byte)'9', ..])
            return new LevelName(LevelNames.OfLetter(text[0]));
        // MySQL's [System] tag
        if (text.SequenceEqual("System"u8)) return new LevelName(LineLevel.Info, LevelSpelling.Capitals);
        if (text.SequenceEqual("alert"u8) || text.EndsWith(":alert"u8)) return new LevelName(LineLevel.Fatal);
        if (text.IndexOf(" /"u8) >= 0 || text.IndexOf("://"u8) >= 0) return default;
        foreach (var range in text.SplitAny(" :/|#"u8))
        {
            var word = text[range];
            if (word is not [>= (byte)'A', _, _, ..]) continue;
            var name = LevelNames.Find(word);
            if (name.Level == LineLevel.Unknown) continue;
            if (LevelNames.IsInCapitals(word)) return name;
            var isLast = range.End.Value == text.Length;
            var isPlaced = word.Length == text.Length || isTime || text.IndexOfAny((byte)' ', (byte)'/') < 0;
            if (isLast && isPlaced && name.Spelling != LevelSpelling.Capitals) return name;
        }

        return default;
    }

    /// <summary>Whether the word starts the message, instead of being one more field.</summary>
    private readonly bool IsProse(ReadOnlySpan<byte> word, ReadOnlySpan<byte> after)
    {
        word = word.TrimEnd(",.;!?"u8);
        if (word.ContainsAnyExcept(Letters) || LevelNames.IsInCapitals(word)) return false;
        if (Timestamps.IsDateWord(word) || word.SequenceEqual("npm"u8)) return false;
        if (after is [(byte)'[' or (byte)'(' or (byte)'\t', ..]) return false;
        var next = after.TrimStart((byte)' ');
        if (next is [(byte)'|', ..] or [(byte)'-', (byte)' ', ..]) return false;
        if (_previous != Field.Time) return true;

        // A word after the timestamp is a syslog host name, and not the message, if a tag such as "sshd[1]:" follows
        // it.
        var length = next.IndexOf((byte)' ');
        var tag = length < 0 ? next : next[..length];
        return tag.IndexOfAny("[:."u8) < 0;
    }

    private static bool IsFacility(ReadOnlySpan<byte> word) =>
        word.StartsWith("auth"u8) || (word.StartsWith("local"u8) && word.Length == 6) || Ascii.Equals(word, "kern")
        || Ascii.Equals(word, "user") || Ascii.Equals(word, "daemon") || Ascii.Equals(word, "cron")
        || Ascii.Equals(word, "syslog");

    private Field NoteTime()
    {
        HasTime |= !_hasTag;
        _isAfterTime = true;
        return Field.Time;
    }

    private Field EndAt(LogRecord record)
    {
        Record = record;
        IsRecord = _previous == Field.None;
        return End(null);
    }

    private Field End(LineLevel? level)
    {
        Level = level;
        StartsWithLevel |= level is not null && _previous == Field.None;
        _isEnded = true;
        return Field.Other;
    }
}
