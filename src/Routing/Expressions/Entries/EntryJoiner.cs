namespace Weir.Routing.Expressions.Entries;

/// <summary>Decides which lines of a stream form an entry. A line continues an entry only if it is indented or
/// <see cref="TraceGrammar"/> accepts it. Allocates nothing.</summary>
/// <remarks>It decides at each line, without looking ahead. <c>default</c> is the start of a stream.</remarks>
internal struct EntryJoiner
{
    /// <summary>The most lines in one entry. The next line starts a new entry.</summary>
    public const int LinesMax = 1000;

    /// <summary>The most bytes in a joined entry. A line that does not fit starts a new entry.</summary>
    public const int BytesMax = 64 * 1024;

    /// <summary>The longest delay between a log message and a stack trace that joins it, in nanoseconds. A logger
    /// writes both at once, so a later trace is a separate crash.</summary>
    public const long AnnouncementAgeMax = 2_000_000_000;

    /// <summary>The longest gap between two lines of an exception's message, in nanoseconds. Such lines are written at
    /// once.</summary>
    private const long MessageGapMax = 500_000_000;

    private TraceGrammar _grammar;
    private long _timestamp; // the timestamp of the last line; 0 if it is unknown
    private int _lines;
    private int _bytes;
    private bool _isConsole; // the entry is from .NET's console logger, which indents the message below its header
    private ulong _process; // the hash from LinePrefix.Process
    private ulong _request;
    private bool _isObject; // the entry is a record that is printed over several lines
    // the indentation of the top-level fields of a multi-line record; 0 before the first field
    private int _memberIndent;
    // Set if the first line has a LinePrefix, and is below warn or a warning that mentions no failure. A following
    // stack trace then starts its own entry.
    private bool _rejectsTrace;

    /// <summary>The level that the text of the current entry states: that of its first line, else of its trace. An
    /// indented line that states a warning or an error raises a lower one.</summary>
    public LineLevel Level { readonly get; private set; }

    /// <inheritdoc cref="TraceGrammar.IsOpen"/>
    public readonly bool IsOpen => _grammar.IsOpen;

    /// <inheritdoc cref="TraceGrammar.IsInTrace"/>
    public readonly bool IsInTrace => _grammar.IsInTrace;

    /// <summary>Whether the last line continued its entry after a <see cref="LinePrefix"/>, as part of an exception's
    /// message, or in one of the <see cref="LoggerLayouts"/>. Valid only if <see cref="Add"/> has returned
    /// true.</summary>
    public bool IsExtended { readonly get; private set; }

    /// <summary>Whether the last line continued its entry in one of the <see cref="LoggerLayouts"/>. Valid only if
    /// <see cref="Add"/> has returned true.</summary>
    public bool IsInLayout { readonly get; private set; }

    /// <summary>Whether the line always begins a new entry, whatever precedes it.</summary>
    public static bool BeginsEntry(ReadOnlySpan<byte> line)
    {
        line = Envelopes.TrimStart(line);
        if (LineShape.IsJson(line)) return true;
        using var plain = PlainText.StripColours(TakeLine(ref line));
        return LineShape.Read(new LinePrefix(plain.Bytes).Text).BeginsEntry;
    }

    /// <summary>Adds the stream's next line. If the text has line breaks, its first line decides whether it continues
    /// the entry.</summary>
    /// <param name="timestamp">Nanoseconds; 0 if it is unknown.</param>
    /// <returns>True if the line continues the current entry, false if it begins a new one.</returns>
    public bool Add(ReadOnlySpan<byte> line, long timestamp = 0)
    {
        if (_timestamp != 0 && timestamp - _timestamp > AnnouncementAgeMax)
        {
            _grammar.EndAnnouncement();
            _grammar.EndException();
        }

        if (_timestamp != 0 && timestamp - _timestamp > MessageGapMax) _grammar.EndMessage();
        _timestamp = timestamp;
        var bytes = line.Length;
        line = Envelopes.TrimStart(line);
        if (LineShape.IsJson(line))
        {
            _grammar.Close();
            Level = LineShape.OfJson(line);
            return false;
        }

        var fits = _lines < LinesMax && _bytes + 1L + bytes <= BytesMax;
        var continues = Step(TakeLine(ref line), out var level) && fits;
        if (!continues)
        {
            _lines = 0;
            _bytes = -1;
            Level = level;
        }

        _bytes += 1 + bytes;
        for (_lines++; ; _lines++)
        {
            if (Level == LineLevel.Unknown) Level = level;
            if (line.IsEmpty || _lines >= LinesMax) return continues;
            Step(TakeLine(ref line), out level);
        }
    }

    /// <summary>Ignores the time gap before the next line. Such a gap can come from a reader that waited, and not from
    /// the program that wrote the lines.</summary>
    public void ForgetTime() => _timestamp = 0;

    private static ReadOnlySpan<byte> TakeLine(scoped ref ReadOnlySpan<byte> text)
    {
        var length = text.IndexOf((byte)'\n');
        var line = length < 0 ? text : text[..length];
        text = length < 0 ? default : text[(length + 1)..];
        return line.TrimEnd((byte)'\r');
    }

    /// <param name="level">The level that the line gives to its entry, or Unknown.</param>
    /// <returns>Whether the grammar lets the line continue the entry.</returns>
    private bool Step(ReadOnlySpan<byte> coloured, out LineLevel level)
    {
        using var plain = PlainText.StripColours(coloured);
        var whole = Envelopes.TrimStart(plain.Bytes);
        var prefix = new LinePrefix(whole);
        if (prefix.IsFound) return StepBehindPrefix(whole, prefix, out level);
        var shape = LineShape.Read(whole);
        if (TryContinue(shape, whole, out level)) return true;
        level = shape.Level;
        Begin(shape, whole, prefix);
        return false;
    }

    /// <summary>Handles a line that has a <see cref="LinePrefix"/>. It continues the entry only as part of a stack
    /// trace of the same process or request, because other syslog lines are often indented too.</summary>
    private bool StepBehindPrefix(ReadOnlySpan<byte> whole, scoped in LinePrefix prefix, out LineLevel level)
    {
        using var restored = PlainText.RestoreIndent(prefix.Text);
        var text = restored.Bytes;
        var part = StackTraces.Classify(text);
        var isSameWriter = prefix.Process == _process && (prefix.Request == 0 || prefix.Request == _request);
        var mayBeTrace = IsInTrace || _grammar.IsInMessage
            || (_grammar.IsAnnounced && (part != TracePart.Indented || _isConsole))
            || part is TracePart.Cause or TracePart.Heading or TracePart.Chain;
        if (_rejectsTrace && !IsInTrace && part >= TracePart.Traceback) mayBeTrace = false;
        // End an exception without frames when another exception follows ordinary text. A daemon may repeat it for each
        // attempt, with ordinary lines in between.
        if (_grammar.IsAfterText && part >= TracePart.Exception) _grammar.EndException();
        if (isSameWriter && mayBeTrace && TryContinue(LineShape.Read(text), text, out level))
        {
            IsExtended = true;
            return true;
        }

        var shape = LineShape.Read(whole) with { Part = part };
        level = part >= TracePart.Traceback && shape.Level < LineLevel.Warn ? LineLevel.Error : shape.Level;
        // Parse the text after the prefix again, because the header of the program's own logger decides which lines may
        // follow. Lines below warn that mention no failure skip this second parse.
        if (level >= LineLevel.Warn || TraceGrammar.MentionsFailure(text)) shape = LineShape.Read(text);
        Begin(shape, text, prefix);
        _rejectsTrace = level < LineLevel.Warn || (level == LineLevel.Warn && !TraceGrammar.MentionsFailure(text));
        // The level Info is only the transport's default priority here, so a following trace must start its own entry.
        if (level == LineLevel.Info && shape.Level == LineLevel.Unknown) _grammar.EndAnnouncement();
        return false;
    }

    private void Begin(LineShape shape, ReadOnlySpan<byte> line, scoped in LinePrefix prefix)
    {
        _grammar.Begin(shape, line);
        _isObject = line is [(byte)'{'];
        _memberIndent = 0;
        _rejectsTrace = false;
        _isConsole = _grammar.IsAnnounced && line is [_, _, _, _, (byte)':', (byte)' ', .., (byte)']'];
        _process = prefix.Process;
        _request = _grammar.IsAnnounced ? prefix.FindRequest() : prefix.Request;
        IsExtended = false;
    }

    private bool TryContinue(LineShape shape, ReadOnlySpan<byte> line, out LineLevel level)
    {
        level = LineLevel.Unknown;
        var isStart = shape.Part >= TracePart.Traceback && !IsInTrace;
        var isStandard = _grammar.TryContinue(shape, line);
        if (!isStandard && !_grammar.TryContinueLayout(shape, line)) return false;
        IsInLayout = !isStandard;
        IsExtended = IsInLayout || _grammar.IsExtended;
        if (_isObject && _memberIndent <= 0) _memberIndent = line.IndexOfAnyExcept(" \t"u8);
        if (isStart || (IsInLayout && LoggerLayouts.OpensBox(line))) level = shape.Level;
        else if (!IsInTrace && Level < LineLevel.Warn)
        {
            if (_isObject) level = line.IndexOfAnyExcept(" \t"u8) == _memberIndent ? LevelPairs.OfMember(line) : level;
            else if (shape.Level >= LineLevel.Warn && StatesLevel(line.TrimStart(" \t"u8))) Level = shape.Level;
        }

        return true;
    }

    /// <summary>Whether the text states a level, as in "error: step 3 failed". A property of a printed object or of
    /// YAML, such as "error: 'none',", does not.</summary>
    private static bool StatesLevel(ReadOnlySpan<byte> text)
    {
        var header = new LineHeader(text);
        var colon = header.Message.IndexOf(": "u8);
        if (colon < 0 || LevelNames.Find(header.Message[..colon].Trim("[]"u8)).Level == LineLevel.Unknown)
            return header.IsLevelTag;
        var value = header.Message[(colon + 2)..].Trim((byte)' ');
        if (Timestamps.IsDigits(value) || value[^1] is (byte)',' or (byte)'{') return false;
        return LevelNames.IsInCapitals(header.Message[..colon])
            || (value.Contains((byte)' ') && value[0] is not ((byte)'\'' or (byte)'"' or (byte)'{' or (byte)'['));
    }
}
