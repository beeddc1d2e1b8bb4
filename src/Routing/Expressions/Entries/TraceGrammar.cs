namespace Weir.Routing.Expressions.Entries;

/// <summary>The grammar of stack traces: which line may follow which, and the role of each line. Joining, levels,
/// titles, fingerprints and examples all use it. Allocates nothing.</summary>
/// <remarks>Reads one line at a time, without colours or a prefix. <c>default</c> is the start of a text.</remarks>
internal struct TraceGrammar
{
    /// <summary>The most lines of an exception's message that are accepted before its first frame.</summary>
    private const int MessageLinesMax = 20;

    private const int BlankLinesMax = 2;

    private State _state;
    private TracePart _lastPart;
    private int _messageLines;
    private int _blankLines;
    private int _frameIndent; // the indentation of the last frame of a Python traceback
    private bool _hasTime;
    private bool _hasHeader;
    private bool _isAfterException; // the last line that was not blank is an exception whose message looks complete
    private bool _isRuby; // the entry is an error from Ruby's logger or from Sinatra
    private bool _isPadded; // the consola logger indents its level, and leaves a blank line before the frames
    private bool _isBoxed; // Python's Rich library draws a box around the frames
    private bool _isInlineTraceback; // the traceback's heading was at the end of another line

    /// <summary>The kind of line that may continue the entry. Indented lines may continue it too.</summary>
    private enum State : byte
    {
        /// <summary>Nothing: the entry is complete.</summary>
        Closed,

        /// <summary>The start of a trace may follow, if <see cref="IsAnnounced"/> is set.</summary>
        Plain,

        /// <summary>More of an exception's message, or its frames.</summary>
        Message,

        Frames,
        Ruby,
        Go,

        /// <summary>The exception that ends a Python traceback.</summary>
        Python,

        /// <summary>The next traceback of a chain.</summary>
        PythonChain,

        RustMessage,

        /// <summary>The line of source code that Node.js quotes.</summary>
        NodeSource,

        /// <summary>The carets under the quoted source line may follow, and then the thrown value.</summary>
        NodeThrown,
    }

    /// <summary>A later line could still continue the entry.</summary>
    public readonly bool IsOpen => _state != State.Closed;

    /// <summary>The last line belongs to a stack trace.</summary>
    public readonly bool IsInTrace => _state > State.Plain;

    /// <summary>Whether a following stack trace may join the entry. Set if the first line is a plain log message that
    /// is a warning, an error or mentions a failure. Cleared when a trace begins, or by
    /// <see cref="EndAnnouncement"/>.</summary>
    public bool IsAnnounced { readonly get; private set; }

    /// <summary>Whether the current exception's message may continue on the next line.</summary>
    public bool IsInMessage { readonly get; private set; }

    /// <inheritdoc cref="EntryJoiner.IsExtended"/>
    public bool IsExtended { readonly get; private set; }

    /// <summary>The last line has none of the forms of a stack trace.</summary>
    public readonly bool IsAfterText => _lastPart == TracePart.None;

    private readonly bool WasIndented => _lastPart is TracePart.Indented or TracePart.Frame;

    /// <summary>Whether the line mentions an error, an exception or a failure, or ends with a colon. A stack trace may
    /// then follow it even if its level is below warn: "Retrying after an exception".</summary>
    public static bool MentionsFailure(ReadOnlySpan<byte> line) =>
        line is [.., (byte)':'] || HasWordEnd(line, "rror"u8) || HasWordEnd(line, "xception"u8)
        || HasWordEnd(line, "ailed"u8);

    public void Close() => _state = State.Closed;

    public void EndAnnouncement() => IsAnnounced = false;

    public void EndMessage() => IsInMessage = false;

    /// <summary>Ends the current exception's message. Frames and causes may still follow, but no more text and no other
    /// exception.</summary>
    public void EndException()
    {
        if (_state == State.Message) _state = State.Frames;
    }

    /// <summary>Starts a new entry with its first line.</summary>
    public void Begin(LineShape shape, ReadOnlySpan<byte> line)
    {
        IsAnnounced = shape.Part == TracePart.None && !shape.IsRecord
            && (shape.Level >= LineLevel.Warn || MentionsFailure(line));
        IsInMessage = shape.Level >= LineLevel.Error && StackTraces.OpensPhpTrace(line);
        IsExtended = false;
        _hasTime = shape.HasTime;
        _hasHeader = shape.HasHeader;
        _isRuby = shape.Level >= LineLevel.Error && LoggerLayouts.IsRuby(line);
        _isBoxed = LoggerLayouts.OpensBox(line);
        _isPadded = shape is { Part: TracePart.Indented, HasHeader: true, Level: >= LineLevel.Warn };
        _isAfterException = false;
        Enter(Start(shape, line), shape.Part, line);
    }

    /// <summary>Adds the line to the current entry if the grammar lets it continue the entry.</summary>
    public bool TryContinue(LineShape shape, ReadOnlySpan<byte> line)
    {
        if (shape.BeginsEntry || !IsOpen) return false;
        var next = Follow(shape, line);
        if (next is null && !IsMoreMessage(shape)) return false;
        IsExtended = next is null || (shape.Part >= TracePart.Traceback && !IsInTrace && StackTraces.IsOpenRails(line));
        if (_state == State.Python && next == State.Python) next = FollowTraceback(shape.Part, line);
        else if (_state == State.Python && next == State.Frames)
        {
            // Decide whether the exception's message may continue, because Python does not mark its end. If the logger
            // writes headers, a line without a header cannot be a new log message.
            IsInMessage = _hasHeader || StackTraces.PromisesMore(line);
            IsExtended = _isInlineTraceback;
        }

        Enter(next ?? _state, shape.Part, line);
        return true;
    }

    /// <summary>Adds a line that <see cref="TryContinue"/> has rejected, if it fits one of the
    /// <see cref="LoggerLayouts"/>. <see cref="Read"/> does not use these layouts, so that error fingerprints match the
    /// stored ones.</summary>
    public bool TryContinueLayout(LineShape shape, ReadOnlySpan<byte> line)
    {
        if (!IsOpen) return false;
        if ((IsAnnounced || _state == State.PythonChain) && LoggerLayouts.OpensBox(line)) _isBoxed = true;
        else if (_isBoxed && LoggerLayouts.IsInBox(line)) _isBoxed = !LoggerLayouts.ClosesBox(line);
        else if (_state != State.Python || !LoggerLayouts.IsMarkedFrame(line)) return TryContinueMessage(shape, line);
        Enter(State.Python, TracePart.Frame, line);
        return true;
    }

    /// <summary>Reads the next line of an entry that is already joined, and returns its role in the trace.</summary>
    /// <param name="line">The line, without trailing spaces.</param>
    /// <param name="previous">The last line that was not empty.</param>
    public TraceLine Read(ReadOnlySpan<byte> line, ReadOnlySpan<byte> previous)
    {
        var text = StackTraces.TrimMargin(line);
        if (text.IsEmpty) return default;
        var read = _state switch
        {
            _ when StackTraces.OpensTraceback(text) => new TraceLine(TraceRole.Traceback, text),
            State.Python => ReadTraceback(text, line.Length - text.Length),
            State.RustMessage => new TraceLine(TraceRole.RustMessage, text) { Exception = text },
            _ => TraceLine.Read(text, previous),
        };
        if (_state == State.NodeThrown && read.Role == TraceRole.Other && text[0] != '^')
            read = TraceLine.ReadException(TraceRole.Detail, text);

        // Classify a Rust panic without its indentation, which a logger may have added.
        if (read.Role == TraceRole.RustPanic) line = text;
        var shape = new LineShape(LineLevel.Unknown, StackTraces.Classify(line));
        if (!TryContinue(shape, line)) Begin(shape, line);
        return read;
    }

    private bool TryContinueMessage(LineShape shape, ReadOnlySpan<byte> line)
    {
        var continues = !shape.BeginsEntry && shape.Part switch
        {
            // Ruby quotes the source after a blank line, and prints a cause directly after the frames.
            TracePart.None => _isRuby && IsAnnounced && _lastPart == TracePart.Blank
                && shape.Level == LineLevel.Unknown && line.IndexOfAny(".(["u8) > 0,
            TracePart.Blank => _isPadded && _blankLines == 0,
            TracePart.Trailer => _isRuby && IsAnnounced,
            TracePart.RubyException => _isRuby && WasIndented,
            _ => false,
        };
        if (continues) Enter(_isRuby ? State.Ruby : _state, shape.Part, line);
        return continues;
    }

    private readonly TraceLine ReadTraceback(ReadOnlySpan<byte> text, int indent)
    {
        if (StackTraces.IsPythonFrame(text))
            return new TraceLine(TraceRole.TracebackFrame, text) { Frame = TraceFrame.Read(text, default) };
        return indent < _frameIndent
            ? TraceLine.ReadException(TraceRole.TracebackException, text)
            : new TraceLine(TraceRole.TracebackSource, text);
    }

    /// <summary>Returns the state after an indented line of a Python traceback. In an exception group, the final
    /// exception is indented too, but less than its frames.</summary>
    private State FollowTraceback(TracePart part, ReadOnlySpan<byte> line)
    {
        var text = StackTraces.TrimMargin(line);
        var indent = line.Length - text.Length;
        if (StackTraces.IsPythonFrame(text)) _frameIndent = indent;
        return part == TracePart.Indented && !text.IsEmpty && indent < _frameIndent ? State.Frames : State.Python;
    }

    private void Enter(State state, TracePart part, ReadOnlySpan<byte> line)
    {
        if (state != State.Closed && StackTraces.OpensTraceback(line))
        {
            state = State.Python;
            _isInlineTraceback = part != TracePart.Traceback;
        }

        _state = state;
        IsAnnounced &= state == State.Plain;
        _messageLines = part == TracePart.None && (IsExtended || IsInTrace) ? _messageLines + 1 : 0;
        _blankLines = part == TracePart.Blank ? _blankLines + 1 : 0;
        if (part != TracePart.Blank)
            _isAfterException = part is >= TracePart.Exception or TracePart.Cause && !StackTraces.PromisesMore(line);
        // Treat a frame that ends with "{" as an indented line, because Node.js prints the error's properties after it.
        _lastPart = part == TracePart.Frame && line[^1] == '{' ? TracePart.Indented : part;
        IsInMessage = part switch
        {
            TracePart.RubyException => true,
            TracePart.BareException => IsInMessage || StackTraces.PromisesMore(line),
            TracePart.Frame or TracePart.Heading or TracePart.Chain => false,
            _ => IsInMessage,
        };
    }

    private readonly bool IsMoreMessage(LineShape shape) =>
        IsInMessage && shape.Part is TracePart.None or TracePart.Trailer or TracePart.Closer
        && shape.Level == LineLevel.Unknown && _messageLines < MessageLinesMax;

    private static State Start(LineShape shape, ReadOnlySpan<byte> line) => shape.Part switch
    {
        _ when shape.IsRecord => State.Closed,
        TracePart.Traceback => State.Python,
        TracePart.Exception or TracePart.Uncaught or TracePart.Cause => State.Message,
        TracePart.GoPanic or TracePart.Goroutine => State.Go,
        TracePart.RustPanic => line[^1] == ':' ? State.RustMessage : State.Frames,
        TracePart.NodeSource => State.NodeSource,
        TracePart.RubyException => State.Ruby,
        TracePart.Chain => State.PythonChain,
        TracePart.BareException or TracePart.Frame or TracePart.Heading => State.Frames,
        TracePart.Indented when StackTraces.IsIndentedException(line) => State.Frames,
        _ => State.Plain,
    };

    /// <returns>Null if the line does not continue the entry.</returns>
    private readonly State? Follow(LineShape shape, ReadOnlySpan<byte> line)
    {
        var isInTrace = _state != State.Plain;
        var expectsTrace = IsAnnounced || _state is State.Message or State.PythonChain;
        if (_state == State.RustMessage) return State.Frames;
        if (_state == State.NodeSource)
            return line is [<= (byte)' ', ..] || line.IndexOfAny("(;= "u8) >= 0 ? State.NodeThrown : null;
        return shape.Part switch
        {
            TracePart.Blank => (isInTrace || IsAnnounced) && _blankLines < BlankLinesMax ? _state : null,
            TracePart.Indented when StackTraces.IsIndentedException(line) && !ExpectsIndentedException(line) => null,
            TracePart.Indented => _state != State.Python && line.IndexOf(".go:"u8) > 0 ? State.Go : _state,
            TracePart.Frame => _state is State.Python or State.Ruby ? _state : State.Frames,
            TracePart.Cause => line.EndsWith("by:"u8) ? State.Frames : State.Message,
            TracePart.Heading => State.Frames,
            TracePart.Chain => State.PythonChain,
            TracePart.Goroutine => _state == State.Go || expectsTrace ? State.Go : null,
            TracePart.Trailer => isInTrace ? _state : null,
            TracePart.Closer => isInTrace || WasIndented ? _state : null,
            TracePart.End => isInTrace ? State.Closed : null,
            TracePart.Traceback => expectsTrace ? State.Python : null,
            TracePart.None => FollowText(shape, line),
            _ => FollowException(shape.Part),
        };
    }

    private readonly bool ExpectsIndentedException(ReadOnlySpan<byte> line) => _state switch
    {
        // An indented "Error: …" line can be an ordinary detail of the message above it, and not the start of a trace.
        // So it continues the entry, and raises the entry's level.
        State.Plain => IsAnnounced || WasIndented || line.StartsWith("  Error:"u8),
        State.Frames => IsInMessage || _lastPart is not (TracePart.Frame or TracePart.Blank),
        _ => true,
    };

    private readonly State? FollowException(TracePart part) => _state switch
    {
        State.Python => State.Frames,
        State.Message when _isAfterException => null,
        State.NodeThrown or State.Message => State.Message,
        State.Ruby when part == TracePart.RubyException && WasIndented => State.Ruby,
        // An exception may follow a warning or an error. A bare "Error: …" counts only if the entry has a timestamp,
        // because otherwise it may be a new message.
        State.Plain when IsAnnounced && part == TracePart.RubyException => State.Ruby,
        State.Plain when IsAnnounced && (part == TracePart.Exception || _hasTime) => State.Message,
        _ => null,
    };

    private readonly State? FollowText(LineShape shape, ReadOnlySpan<byte> line) => _state switch
    {
        State.Python when StackTraces.IsPythonException(line) => State.Frames,
        State.Go when StackTraces.IsGoFunction(line) => State.Go,
        State.Plain when IsAnnounced && StackTraces.IsFirstGoFunction(line) => State.Go,
        State.Plain when IsAnnounced && _hasTime && StackTraces.IsQualifiedClass(line) => State.Message,
        State.NodeThrown => line[0] == '^' ? State.NodeThrown : State.Frames,
        State.Message when shape.Level == LineLevel.Unknown && _messageLines < MessageLinesMax => State.Message,
        _ => null,
    };

    private static bool HasWordEnd(ReadOnlySpan<byte> line, ReadOnlySpan<byte> ending)
    {
        var at = line.IndexOf(ending);
        return at >= 0 && line[(at + ending.Length)..] is [] or [(byte)' ' or (byte)':' or (byte)',', ..];
    }
}
