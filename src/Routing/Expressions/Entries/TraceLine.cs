namespace Weir.Routing.Expressions.Entries;

/// <summary>The role of a line in a stack trace.</summary>
internal enum TraceRole : byte
{
    Other,

    /// <summary>A line that looks like an exception. A line of a message or a Go function can also look like
    /// one.</summary>
    Exception,

    /// <summary>The exception that caused the previous one.</summary>
    Cause,

    /// <summary>The exception that the previous one caused.</summary>
    Wrapper,

    /// <summary>An exception in one of these forms: a cause as pino prints it, a Node.js class whose name does not end
    /// in Error or Exception, or a multi-line message in Rails. It is used for an error's title and to tell similar
    /// errors apart, but is not part of the chain of exceptions.</summary>
    Detail,

    /// <summary>An exception outside the chain, with frames and causes of its own.</summary>
    Suppressed,

    /// <summary>The frames of the chain continue after a suppressed exception.</summary>
    Resumed,

    Frame,
    Goroutine,

    /// <summary>An exception with its top frame.</summary>
    RubyException,

    /// <summary>The source location of a panic. Before Rust 1.73, this line also has the message.</summary>
    RustPanic,

    RustMessage,

    // Python prints a heading, the frames from the outermost on, each with its source, and then the exception.
    Traceback,
    TracebackFrame,
    TracebackSource,
    TracebackException,
}

/// <summary>One line of a stack trace, as <see cref="TraceGrammar"/> has read it.</summary>
internal readonly ref struct TraceLine(TraceRole role, ReadOnlySpan<byte> text)
{
    public TraceRole Role { get; } = role;

    /// <summary>The line after <see cref="StackTraces.TrimMargin"/>, which removes its indentation.</summary>
    public ReadOnlySpan<byte> Text { get; } = text;

    /// <summary>The exception from its type on, or only its message; empty if the line has neither.</summary>
    public ReadOnlySpan<byte> Exception { get; init; }

    /// <summary>The exception's class name. Empty if it has no class, as in a crash of Go or Rust.</summary>
    public ReadOnlySpan<byte> Type { get; init; }

    public TraceFrame Frame { get; init; }

    /// <summary>Reads a line whose role does not depend on the lines before it.</summary>
    /// <param name="text">A line after <see cref="StackTraces.TrimMargin"/>. Must not be empty.</param>
    /// <param name="previous">The line before it, in which Go names the function of a frame.</param>
    public static TraceLine Read(ReadOnlySpan<byte> text, ReadOnlySpan<byte> previous)
    {
        var role = StackTraces.FindRole(text, out var introduction);
        if (role is TraceRole.Cause or TraceRole.Wrapper or TraceRole.Detail)
            return ReadException(role, text, introduction);
        if (role == TraceRole.RustPanic) return ReadRustPanic(text, text[introduction..]);
        if (role != TraceRole.Other) return new TraceLine(role, text);

        var frame = TraceFrame.Read(text, previous);
        if (frame.IsFound) return ReadFrame(text, frame);
        var isException = StackTraces.IsStart(text) || StackTraces.IsQualifiedClass(text)
            || SkipIntroduction(text).Length < text.Length;
        if (isException) return ReadException(TraceRole.Exception, text);
        return StackTraces.IsOpenRails(text) ? ReadException(TraceRole.Detail, text) : new(TraceRole.Other, text);
    }

    /// <param name="start">The index after the words that give the exception its role.</param>
    public static TraceLine ReadException(TraceRole role, ReadOnlySpan<byte> text, int start = 0)
    {
        var exception = SkipIntroduction(text[start..]);
        var name = StackTraces.TakeName(exception);
        var isType = exception[name.Length..] is [] or [(byte)':' or (byte)'(' or (byte)'[', ..]
            or [(byte)' ', (byte)'(' or (byte)'[', ..];
        // A Go runtime error gets no type, so that its message identifies it instead.
        var type = isType && !exception.StartsWith("panic: runtime error"u8) ? name : default;
        return new TraceLine(role, text) { Exception = exception, Type = type };
    }

    /// <summary>Reads a frame. In Ruby, the exception follows on the line of the top frame: <c>app.rb:5:in 'pay':
    /// message (RuntimeError)</c>.</summary>
    private static TraceLine ReadFrame(ReadOnlySpan<byte> text, TraceFrame frame)
    {
        var message = text[^1] == ')' ? text.IndexOf("': "u8) : -1;
        var type = message > 0 ? text.LastIndexOf(" ("u8) : -1;
        if (type <= message || !TraceFrame.ReadRuby(text).IsFound)
            return new TraceLine(TraceRole.Frame, text) { Frame = frame };
        return new TraceLine(TraceRole.RubyException, text)
        {
            Frame = frame, Exception = text[(message + 3)..], Type = text[(type + 2)..^1],
        };
    }

    /// <param name="rest">The text after "panicked at": the source location. Before Rust 1.73, the quoted message comes
    /// first.</param>
    private static TraceLine ReadRustPanic(ReadOnlySpan<byte> text, ReadOnlySpan<byte> rest)
    {
        var end = rest is [(byte)'\'', ..] ? rest.LastIndexOf("', "u8) : -1;
        return new TraceLine(TraceRole.RustPanic, text)
        {
            Frame = TraceFrame.OfPlace(end > 0 ? rest[(end + 3)..] : rest),
            Exception = end > 0 ? rest[1..end] : default,
        };
    }

    private static ReadOnlySpan<byte> SkipIntroduction(ReadOnlySpan<byte> text)
    {
        var thread = text.StartsWith("Exception in thread \""u8) ? text.IndexOf("\" "u8) : -1;
        if (thread > 0) return text[(thread + 2)..];
        if (text.StartsWith("Unhandled exception. "u8) || text.StartsWith("Unhandled Exception: "u8))
            return text["Unhandled exception. ".Length..];
        var monolog = text.IndexOf("[object] ("u8);
        if (monolog >= 0) return text[(monolog + "[object] (".Length)..];
        var uncaught = text.IndexOf("Uncaught "u8);
        return uncaught < 0 ? text : text[(uncaught + "Uncaught ".Length)..];
    }
}
