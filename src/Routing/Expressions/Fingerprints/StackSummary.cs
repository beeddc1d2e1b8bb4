using System.Text;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Summarizes a stack trace by the two ends of its chain of exceptions: the outer exception and the root
/// cause. Both go into the fingerprint, because the outer exception is often only a wrapper, and the root cause is
/// often the same for many callers.</summary>
internal ref struct StackSummary
{
    /// <summary>The most characters of an exception's line in a title, which leaves room for the source
    /// location.</summary>
    private const int TextLengthMax = 160;

    /// <summary>The most bytes of an exception's line that are quoted in a search result or a live tail.</summary>
    private const int QuoteBytesMax = 500;

    private ThrownException _first; // the first exception of a chain; empty until a second exception begins
    private ThrownException _last;
    private ReadOnlySpan<byte> _detail; // the last line with the role TraceRole.Detail
    private Scope _scope;
    private bool _isRootFirst;
    private bool _isGuessed; // the exception was taken from the log message, and a later line may replace it

    /// <summary>Which of the following lines are read.</summary>
    private enum Scope : byte
    {
        All,

        /// <summary>A suppressed exception is being skipped, up to the next cause of the main chain.</summary>
        NextCause,

        /// <summary>Only Python's tracebacks. Any other trace is just quoted in the message of a Python
        /// exception.</summary>
        Tracebacks,

        /// <summary>Only the message of a Rust panic. Its frames are ignored, because they are missing without
        /// RUST_BACKTRACE.</summary>
        RustMessage,

        None,
    }

    public readonly bool IsFound => HasFrames || !_last.Text.IsEmpty || !_first.Text.IsEmpty;

    /// <summary>Whether the trace has an exception type and frames, so that the log message is not needed.</summary>
    public readonly bool IsComplete => HasFrames && !Outer.Type.IsEmpty;

    public readonly bool HasFrames => _first.HasFrames || _last.HasFrames;

    /// <summary>Whether the outer exception has only a type and no message. Sequelize and others take the stack from an
    /// empty error.</summary>
    public readonly bool LacksMessage => Outer.Text.TrimEnd(": "u8).SequenceEqual(Outer.Type);

    private readonly bool IsChain => _first.HasFrames || !_first.Text.IsEmpty;

    private readonly ThrownException Outer => IsChain && !_isRootFirst ? _first : _last;

    /// <param name="text">The value of a field. A single line does not count as a trace.</param>
    public static StackSummary Read(ReadOnlySpan<byte> text)
    {
        var length = text.IndexOf((byte)'\n');
        return length < 0 ? default : Read(text[..length], text[length..]);
    }

    /// <param name="message">The first line, without its header.</param>
    /// <param name="rest">The other lines.</param>
    public static StackSummary Read(ReadOnlySpan<byte> message, ReadOnlySpan<byte> rest)
    {
        var summary = default(StackSummary);
        var grammar = default(TraceGrammar);
        var previous = message.TrimEnd(" \r"u8);
        summary.Add(grammar.Read(previous, default), previous, default);
        summary._isGuessed = true;
        foreach (var range in rest.Split((byte)'\n'))
        {
            var line = rest[range].TrimEnd(" \r"u8);
            if (line.IsEmpty) continue;
            // Skip further frames once enough are known, because they cannot change the fingerprint. They are most of a
            // long trace.
            var isSurplus = summary._last.IsFull && summary._scope == Scope.All && TraceFrame.IsCall(line);
            if (!isSurplus) summary.Add(grammar.Read(line, previous), line, previous);
            if (summary._scope == Scope.None) break;
            previous = line;
        }

        return summary;
    }

    /// <summary>Returns the line of an entry that names its outer exception, without colours and without a
    /// <see cref="LinePrefix"/>. If there is no such line, returns the exception of the last
    /// <see cref="TraceRole.Detail"/> line.</summary>
    /// <returns>Empty if the entry has neither, or is only one line.</returns>
    public static string FindException(ReadOnlySpan<byte> entry)
    {
        if (!entry.Contains((byte)'\n')) return "";
        using var unwrapped = new UnwrappedEntry(entry);
        var summary = Read(unwrapped.Text);
        return Encoding.UTF8.GetString(summary.Outer.Line.IsEmpty ? summary._detail : summary.Outer.Line);
    }

    /// <returns>The beginning of the line that <see cref="FindException"/> finds; null if there is none.</returns>
    public static string? QuoteException(ReadOnlySpan<byte> entry)
    {
        var line = Encoding.UTF8.GetBytes(FindException(entry));
        return line.Length == 0 ? null : Encoding.UTF8.GetString(line, 0, Math.Min(line.Length, QuoteBytesMax));
    }

    /// <summary>Whether the given line is the one that names the outer exception.</summary>
    public readonly bool StartsWith(ReadOnlySpan<byte> line) => line.Overlaps(Outer.Text);

    /// <param name="hash">The hash of the text that precedes the trace.</param>
    public readonly ulong Identify(ulong hash, ref ErrorIdentity identity, ErrorTitle? title)
    {
        if (title is not null) Describe(title);
        var usesOwnFrames = _first.HasOwnFrames || _last.HasOwnFrames;
        identity.HasTrace |= HasFrames;
        identity.HasCause |= IsComplete || !_detail.IsEmpty;
        if (IsChain) hash = _first.Hash(hash, usesOwnFrames, ref identity.Wording);
        hash = _last.Hash(hash, usesOwnFrames, ref identity.Wording);
        if (!_detail.IsEmpty) MessageWords.List(_detail, ref identity.Wording);
        return hash;
    }

    private readonly void Describe(ErrorTitle title)
    {
        var outer = Outer;
        var root = IsChain && _isRootFirst ? _first : _last;
        var place = outer.HasOwnFrames || (outer.HasFrames && !root.HasOwnFrames) ? outer.Place : root.Place;
        title.Add(": ", outer.Text.TrimEnd((byte)':'), TextLengthMax);
        if (outer.Text.IsEmpty && !title.Contains(_detail)) title.Add(": ", _detail, TextLengthMax);
        title.Add(" at ", place.Function);
        title.Add(place.Function.IsEmpty ? " at " : " in ", place.FileName);
        if (!outer.Text.IsEmpty) title.Add(", caused by ", _detail);
        if (!IsChain || root.Type.EndsWith("ExceptionGroup"u8)) return;
        // Show the cause's message if its type is plain Error, because most causes in Node.js have that type.
        if (root.Type.SequenceEqual("Error"u8)) title.Add(", caused by ", root.Text);
        else if (!root.Type.SequenceEqual(outer.Type)) title.Add(", caused by ", root.Type);
    }

    /// <param name="whole">The whole line, including its indentation.</param>
    private void Add(scoped in TraceLine line, ReadOnlySpan<byte> whole, ReadOnlySpan<byte> previous)
    {
        if (line.Role == TraceRole.Traceback)
        {
            if (!_last.HasFrames) _last = default;
            BeginException();
            _isRootFirst = true;
            _scope = Scope.Tracebacks;
        }
        else if (_scope == Scope.Tracebacks) AddToTraceback(line, previous);
        else if (_scope != Scope.RustMessage) AddToChain(line, isIndented: line.Text.Length < whole.Length);
        else if (line.Role == TraceRole.RustMessage)
        {
            _last.Text = line.Exception;
            _scope = Scope.None;
        }
    }

    private void AddToTraceback(scoped in TraceLine line, ReadOnlySpan<byte> previous)
    {
        if (!_last.Line.IsEmpty) return;
        switch (line.Role)
        {
            case TraceRole.TracebackFrame: _last.Add(line.Frame, isAbove: true); break;
            case TraceRole.TracebackSource when previous.Overlaps(_last.Place.Path): _last.Source = line.Text; break;
            case TraceRole.TracebackException: Name(line); break;
        }
    }

    private void AddToChain(scoped in TraceLine line, bool isIndented)
    {
        switch (line.Role)
        {
            case TraceRole.Cause or TraceRole.Wrapper when _scope == Scope.All || !isIndented:
                BeginException();
                Name(line);
                _isRootFirst = line.Role == TraceRole.Wrapper;
                _scope = Scope.All;
                break;
            case TraceRole.Detail: _detail = line.Exception; break;
            case TraceRole.Suppressed: _scope = Scope.NextCause; break;
            case TraceRole.Resumed: _scope = Scope.All; break;
            case TraceRole.Goroutine when _last.HasOwnFrames: _scope = Scope.None; break;
            case TraceRole.RustPanic:
                _last = default;
                Name(line);
                _last.Add(line.Frame, isAbove: false);
                _scope = line.Exception.IsEmpty ? Scope.RustMessage : Scope.None;
                break;
            case TraceRole.RubyException when _scope == Scope.All:
                BeginException();
                Name(line);
                _last.Add(line.Frame, isAbove: false);
                break;
            case TraceRole.Exception when _scope == Scope.All:
                if (!_last.HasFrames && (_last.Text.IsEmpty || _isGuessed)) Name(line);
                break;
            case TraceRole.Frame when _scope == Scope.All: AddFrame(line.Frame); break;
        }
    }

    private void AddFrame(TraceFrame frame)
    {
        // In Go, a function such as main.handleError may have been mistaken for the exception, so discard it. Also
        // discard the frames before panic(), which only recover from it.
        if (frame.Function.Overlaps(_last.Text)) _last = default;
        if (!frame.Function.SequenceEqual("panic"u8)) _last.Add(frame, isAbove: false);
        else _last = new ThrownException { Line = _last.Line, Text = _last.Text, Type = _last.Type };
    }

    private void BeginException()
    {
        if (!IsChain) _first = _last;
        _last = default;
    }

    private void Name(scoped in TraceLine line)
    {
        _last.Line = line.Text;
        _last.Text = line.Exception;
        _last.Type = line.Type;
        _isGuessed = false;
    }
}
