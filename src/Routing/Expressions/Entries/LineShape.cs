namespace Weir.Routing.Expressions.Entries;

/// <summary>Classifies one line without its neighbours: its level, and whether it can be joined with other
/// lines.</summary>
/// <param name="IsRecord">The line is JSON, logfmt or an access log line, and therefore always an entry by
/// itself.</param>
/// <param name="HasHeader">The line starts with a timestamp or a level, so it never continues an entry.</param>
/// <param name="HasTime">The line's header has a timestamp.</param>
internal readonly record struct LineShape(
    LineLevel Level, TracePart Part = TracePart.None, bool IsRecord = false, bool HasHeader = false,
    bool HasTime = false)
{
    /// <summary>The deepest nesting of records in the messages of other records, as when Docker's log file holds an
    /// application's JSON.</summary>
    private const int NestingMax = 3;

    /// <summary>Whether the line always begins a new entry, whatever precedes it.</summary>
    public bool BeginsEntry => IsRecord || HasHeader || Part >= TracePart.Uncaught;

    /// <summary>Whether the text looks like a JSON object: it starts with a brace and a quoted name, and ends with a
    /// brace. The content is not validated.</summary>
    public static bool IsJson(ReadOnlySpan<byte> text) =>
        LogRecord.StartsJson(text) && text.TrimEnd(" \r\n"u8)[^1] == '}';

    /// <param name="text">Starts like a JSON object.</param>
    public static LineLevel OfJson(ReadOnlySpan<byte> text) => OfRecord(LogRecord.ReadJson(text), text, nesting: 0);

    /// <param name="line">One line, without colours or a line break.</param>
    public static LineShape Read(ReadOnlySpan<byte> line) => Read(line, status: 0, nesting: 0);

    /// <param name="status">The HTTP status of the record whose message this is, or 0.</param>
    private static LineShape Read(ReadOnlySpan<byte> line, int status, int nesting)
    {
        var part = StackTraces.Classify(line);
        if (part >= TracePart.Traceback) return new LineShape(LineLevel.Error, part);
        if (part is not (TracePart.None or TracePart.Indented)) return new LineShape(LineLevel.Unknown, part);

        // In an access log, read the header only up to " - ". The user name follows it, and a client could choose one
        // that looks like a level.
        var access = AccessLine.ReadCommon(line);
        var user = access.IsFound ? line.IndexOf(" - "u8) : -1;
        var header = new LineHeader(user < 0 ? line : line[..user]);
        var level = header.Level ?? OfMessage(line, header, access.IsFound ? access.Status : status, nesting);
        var wrapped = Envelopes.OpenSyslog(line);
        if (wrapped.IsEmpty) wrapped = Envelopes.OpenPhpFpm(header.Message);
        if (!wrapped.IsEmpty && nesting < NestingMax) level = OfWrapped(level, wrapped, nesting);

        if (part == TracePart.Indented)
        {
            // An indented line begins an entry only if it has a logger's timestamp, level tag or level field. Source
            // code and printed objects are indented too.
            var isLogged = header.IsRecord && header.Record.Level != LineLevel.Unknown;
            var isHeader = header.HasTime || (header.StartsWithLevel && header.IsLevelTag);
            return new LineShape(level, part, isLogged, isHeader, header.HasTime);
        }

        if (level == LineLevel.Unknown && (StackTraces.OpensTraceback(line) || LoggerLayouts.IsSinatraError(line)))
            level = LineLevel.Error;
        var isWhole = header.IsRecord ? line[0] != '{' || IsJson(line) : access.IsFound && header.Level is null;
        var isArray = line.StartsWith("[{\""u8) && line[^1] == ']';
        return new LineShape(level, part, isWhole || isArray, header.HasTime || header.StartsWithLevel, header.HasTime);
    }

    private static LineLevel OfMessage(ReadOnlySpan<byte> line, scoped in LineHeader header, int status, int nesting)
    {
        if (header.Record.IsFound) return OfRecord(header.Record, header.Message, nesting);
        if (status == 0) status = AccessLine.ReadOther(line).Status;
        return status != 0 ? LevelNames.OfStatus(status) : LevelWords.Find(line);
    }

    /// <summary>Chooses between a transport's priority and the level in the line that it wraps. A transport gives one
    /// priority to all output of a program: info to stdout, and error to stderr.</summary>
    private static LineLevel OfWrapped(LineLevel priority, ReadOnlySpan<byte> line, int nesting)
    {
        var stated = Read(line, status: 0, nesting + 1).Level;
        if (stated == LineLevel.Unknown || priority is < LineLevel.Info or > LineLevel.Error) return priority;
        if (priority == LineLevel.Info) return stated;

        // The program may have chosen this warning or error priority itself. So override it only with an explicit level
        // tag or field, or with a higher level in the header.
        var header = new LineHeader(line);
        var isLogged = header.IsLevelTag || header.Record.Level != LineLevel.Unknown;
        return isLogged || header.Level > priority ? stated : priority;
    }

    /// <param name="text">The text that the record was read from.</param>
    private static LineLevel OfRecord(scoped in LogRecord record, ReadOnlySpan<byte> text, int nesting)
    {
        var level = record.Level;
        if (level != LineLevel.Unknown && !record.HasPriority) return level;
        if (!record.Message.IsEmpty && nesting < NestingMax)
        {
            using var plain = PlainText.StripColours(record.Message);
            using var unescaped = PlainText.Unescape(plain.Bytes);
            var message = Envelopes.TrimStart(unescaped.Bytes);
            var length = message.IndexOfAny((byte)'\n', (byte)'\r');
            var line = length < 0 ? message : message[..length];
            level = level == LineLevel.Unknown
                ? Read(line, record.Status, nesting + 1).Level : OfWrapped(level, line, nesting);
        }

        if (level == LineLevel.Unknown && !record.MessageObject.IsEmpty && nesting < NestingMax)
            level = OfRecord(LogRecord.ReadJson(record.MessageObject), record.MessageObject, nesting + 1);
        if (level != LineLevel.Unknown) return level;
        if (record.Status != 0) return LevelNames.OfStatus(record.Status);
        if (!LevelWords.MayHaveKey(text)) return level;
        return text[0] == '{' ? LogRecord.FindNested(text) : LevelWords.FindPair(text);
    }
}
