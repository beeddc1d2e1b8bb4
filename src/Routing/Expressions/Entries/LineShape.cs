namespace Weir.Routing.Expressions.Entries;

/// <summary>What one line is, judged without its neighbours: its level, and whether it can join others.</summary>
/// <param name="IsRecord">JSON, logfmt or a line of an access log, which is always an entry by itself.</param>
/// <param name="HasHeader">It starts with a timestamp or a level, so it continues no entry.</param>
/// <param name="HasTime">Its header has a timestamp.</param>
internal readonly record struct LineShape(
    LineLevel Level, TracePart Part = TracePart.None, bool IsRecord = false, bool HasHeader = false,
    bool HasTime = false)
{
    /// <summary>Records inside the message of a record, as when Docker's log file holds an application's
    /// JSON.</summary>
    private const int NestingMax = 2;

    /// <summary>The line continues no entry, whatever precedes it.</summary>
    public bool BeginsEntry => IsRecord || HasHeader || Part >= TracePart.Uncaught;

    /// <summary>Whether the text is one whole JSON object.</summary>
    public static bool IsJson(ReadOnlySpan<byte> text) =>
        LogRecord.StartsJson(text) && text.TrimEnd(" \r\n"u8)[^1] == '}';

    /// <param name="text">Starts like a JSON object.</param>
    public static LineLevel OfJson(ReadOnlySpan<byte> text) => OfRecord(LogRecord.ReadJson(text), nesting: 0);

    /// <param name="line">One line, without colours or a line break.</param>
    public static LineShape Read(ReadOnlySpan<byte> line) => Read(line, status: 0, nesting: 0);

    /// <param name="status">The HTTP status of the record whose message this is, or 0.</param>
    private static LineShape Read(ReadOnlySpan<byte> line, int status, int nesting)
    {
        var part = StackTraces.Classify(line);
        if (part >= TracePart.Traceback) return new LineShape(LineLevel.Error, part);
        if (part is not (TracePart.None or TracePart.Indented)) return new LineShape(LineLevel.Unknown, part);

        // After " - ", an access log has the user name, which a client chooses.
        var access = AccessLine.ReadCommon(line);
        var user = access.IsFound ? line.IndexOf(" - "u8) : -1;
        var header = new LineHeader(user < 0 ? line : line[..user]);
        var level = header.Level ?? OfMessage(line, header, access.IsFound ? access.Status : status, nesting);

        if (part == TracePart.Indented)
        {
            // Source code and printed objects are indented too, so only a logger's own marks count.
            var isLogged = header.IsRecord && header.Record.Level != LineLevel.Unknown;
            var isHeader = header.HasTime || (header.StartsWithLevel && header.IsLevelTag);
            return new LineShape(level, part, isLogged, isHeader, header.HasTime);
        }

        var isWhole = header.IsRecord ? line[0] != '{' || IsJson(line) : access.IsFound && header.Level is null;
        var isArray = line.StartsWith("[{\""u8) && line[^1] == ']';
        return new LineShape(level, part, isWhole || isArray, header.HasTime || header.StartsWithLevel, header.HasTime);
    }

    private static LineLevel OfMessage(ReadOnlySpan<byte> line, scoped in LineHeader header, int status, int nesting)
    {
        if (header.Record.IsFound) return OfRecord(header.Record, nesting);
        if (status == 0) status = AccessLine.ReadOther(line).Status;
        return status != 0 ? LevelNames.OfStatus(status) : LevelWords.Find(line);
    }

    private static LineLevel OfRecord(scoped in LogRecord record, int nesting)
    {
        var level = record.Level;
        if (level != LineLevel.Unknown) return level;
        if (!record.Message.IsEmpty && nesting < NestingMax)
        {
            using var plain = PlainText.StripColours(record.Message);
            using var message = PlainText.Unescape(plain.Bytes);
            var length = message.Bytes.IndexOfAny((byte)'\n', (byte)'\r');
            level = Read(length < 0 ? message.Bytes : message.Bytes[..length], record.Status, nesting + 1).Level;
        }

        return level == LineLevel.Unknown && record.Status != 0 ? LevelNames.OfStatus(record.Status) : level;
    }
}
