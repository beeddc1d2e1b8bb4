using System.Buffers;
using System.Text;

namespace Weir.Routing.Expressions.Entries;

/// <summary>The part of a stack trace that a line can be, judged without its neighbours.</summary>
internal enum TracePart : byte
{
    None,
    Blank,

    /// <summary>An indented line that is not recognized as a frame or any other part of a trace.</summary>
    Indented,

    Frame,

    /// <summary>Names the next exception of a chain: <c>Caused by:</c>.</summary>
    Cause,

    /// <summary>Introduces frames: <c>Stack trace:</c>.</summary>
    Heading,

    /// <summary>Python's sentence between two tracebacks.</summary>
    Chain,

    Goroutine,

    /// <summary>Belongs to a trace only if one precedes it: <c>#1 {main}</c>.</summary>
    Trailer,

    /// <summary>A line that has only closing brackets.</summary>
    Closer,

    /// <summary>The last line that a runtime prints after a crash: <c>Node.js v22.12.0</c>.</summary>
    End,

    // This value and all later ones can be the first line of a trace.
    Traceback,

    /// <summary>An exception with a namespace: <c>java.io.IOException: …</c>.</summary>
    Exception,

    /// <summary>An exception without a namespace, <c>Error: …</c>, which can also be an ordinary message.</summary>
    BareException,

    RubyException,

    // This value and all later ones are written only by a runtime, and never continue a log message.
    Uncaught,
    GoPanic,
    RustPanic,

    /// <summary>The file and line that Node.js prints above an uncaught exception.</summary>
    NodeSource,
}

/// <summary>The lines that the JVM, Python, Go, .NET, Node.js, PHP, Ruby and Rust print in a stack trace.</summary>
internal static class StackTraces
{
    private static readonly SearchValues<byte> NameBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.$+`\\"u8);

    private static readonly SearchValues<byte> CloserBytes = SearchValues.Create("}])[{\",; "u8);

    /// <summary>Lines that are known by their beginnings, indexed by their first byte.</summary>
    private static readonly Phrase[][] Phrases = CreatePhrases(
    [
        new("Traceback (most recent call last)", TracePart.Traceback),
        new("During handling of the above exception", TracePart.Chain),
        new("The above exception was the direct cause", TracePart.Chain),
        new("Exception in thread ", TracePart.Uncaught), new("Exception ignored ", TracePart.Uncaught),
        new("Unhandled exception. ", TracePart.Uncaught), new("Unhandled Exception:", TracePart.Uncaught),
        new("Stack overflow.", TracePart.Uncaught), new("Uncaught ", TracePart.BareException),
        new("runtime error: ", TracePart.BareException),
        new("terminate called ", TracePart.BareException), new("Segmentation fault", TracePart.BareException),
        new("panic: ", TracePart.GoPanic), new("panic serving ", TracePart.GoPanic),
        new("fatal error: ", TracePart.GoPanic),
        new("SIGSEGV: ", TracePart.GoPanic), new("SIGABRT: ", TracePart.GoPanic),
        new("runtime stack:", TracePart.Goroutine),
        new("goroutine ", TracePart.None, TraceRole.Goroutine),
        new("Suppressed: ", TracePart.None, TraceRole.Suppressed),
        new("Caused by: ", TracePart.Cause, TraceRole.Cause), new("Caused by:", TracePart.Cause),
        new("---> ", TracePart.Cause, TraceRole.Cause), new("[cause]: ", TracePart.None, TraceRole.Cause),
        new("caused by: ", TracePart.None, TraceRole.Detail),
        new("Wrapped by: ", TracePart.Cause, TraceRole.Wrapper), new("Causing: ", TracePart.Cause, TraceRole.Wrapper),
        new("[previous exception] ", TracePart.Heading, TraceRole.Cause), new("[stacktrace]", TracePart.Heading),
        new("Stack trace:", TracePart.Heading), new("PHP Stack trace:", TracePart.Heading),
        new("stack backtrace:", TracePart.Heading), new("Stack backtrace:", TracePart.Heading),
        new("Error has been observed at ", TracePart.Heading),
        new("Original Stack Trace:", TracePart.Heading, TraceRole.Resumed),
        new("--- End of ", TracePart.Heading), new("Emitted 'error' event", TracePart.Heading),
        new("[signal SIG", TracePart.Trailer), new("created by ", TracePart.Trailer), new("PC=0x", TracePart.Trailer),
        new("...", TracePart.Trailer), new("PHP  ", TracePart.Trailer), new("Did you mean?", TracePart.Trailer),
        new("(Use `node --trace", TracePart.Trailer),
        new("Node.js v", TracePart.End), new("exit status ", TracePart.End),
        new("note: run with `RUST_", TracePart.End),
        new("note: Some details are omitted", TracePart.End),

        // Python's asyncio describes the task between its message and the traceback.
        new("future: <", TracePart.Indented), new("task: <", TracePart.Indented), new("handle: <", TracePart.Indented),

        // Lines that database drivers add to an exception: psycopg, SQLAlchemy, MyBatis and SqlClient.
        new("LINE ", TracePart.Trailer), new("[SQL: ", TracePart.Trailer), new("[parameters: ", TracePart.Trailer),
        new("(Background on this error", TracePart.Trailer), new("### Error querying ", TracePart.Trailer),
        new("### Error updating ", TracePart.Trailer), new("### The error ", TracePart.Trailer),
        new("### SQL: ", TracePart.Trailer), new("### Cause: ", TracePart.Trailer),
        new("ClientConnectionId:", TracePart.Trailer),
    ]);

    /// <param name="line">One line, without colours.</param>
    public static TracePart Classify(ReadOnlySpan<byte> line)
    {
        var text = line.TrimStart(" \t"u8);
        if (text.IsEmpty) return TracePart.Blank;
        if (text.Length < line.Length) return ClassifyIndented(text);
        var start = FindStart(text);
        if (start != TracePart.None) return start;
        if (IsOpenRails(text)) return TracePart.Exception;
        switch ((char)text[0])
        {
            case '}' or ']' or ')' or '"' when !text.ContainsAnyExcept(CloserBytes): return TracePart.Closer;
            case '#' when text is [_, >= (byte)'0' and <= (byte)'9', ..]: return TracePart.Trailer;
            case 'g' when text.StartsWith("goroutine "u8) && text.EndsWith("]:"u8): return TracePart.Goroutine;
            case 'N' when IsPhpWrapper(text): return TracePart.Cause;
            case 'C' or 'D' or 'H' or 'Q' or 'S' when IsPostgresDetail(text): return TracePart.Trailer;
            case 'E' when IsSqlClientTrailer(text): return TracePart.Trailer;
            // Dropwizard starts each line of a trace with "! ".
            case '!' when text is [_, (byte)' ', > (byte)'!', ..]: return Classify(text[2..]);
            // A frame without indentation, because some log senders trim it.
            case 'a' when text.StartsWith("at "u8) && IsCall(text[3..]): return TracePart.Frame;
            default: return ClassifyLocation(text);
        }
    }

    /// <summary>Whether a trace or a crash starts with this text.</summary>
    public static bool IsStart(ReadOnlySpan<byte> text) => FindStart(text) >= TracePart.Traceback;

    /// <summary>Whether the text is a single line that only occurs as part of a longer stack trace, such as a frame or
    /// <c>Caused by:</c>.</summary>
    public static bool IsInside(ReadOnlySpan<byte> line)
    {
        line = line.TrimEnd("\r\n"u8);
        return !line.Contains((byte)'\n') && Classify(line) is TracePart.Frame or TracePart.Cause or TracePart.Heading
            or TracePart.Chain or TracePart.Goroutine or TracePart.Traceback;
    }

    /// <summary>The role that a line's first words give it, if any.</summary>
    /// <param name="text">A line after <see cref="TrimMargin"/>. Must not be empty.</param>
    /// <param name="introduction">The length of the words before an exception, or before the source location of a
    /// panic.</param>
    public static TraceRole FindRole(ReadOnlySpan<byte> text, out int introduction)
    {
        var phrase = FindPhrase(text);
        introduction = phrase?.Bytes.Length ?? MeasureRustPanic(text);
        if (phrase is not null) return phrase.Role;
        if (introduction > 0) return TraceRole.RustPanic;
        if (!IsPhpWrapper(text)) return TraceRole.Other;
        introduction = "Next ".Length;
        return TraceRole.Wrapper;
    }

    /// <summary>Removes the indentation, and the marks of Dropwizard and of Python's exception groups.</summary>
    public static ReadOnlySpan<byte> TrimMargin(ReadOnlySpan<byte> line) => line.TrimStart(" \t!|+"u8);

    /// <summary>Whether the line ends with Python's traceback heading, alone or after a log message.</summary>
    public static bool OpensTraceback(ReadOnlySpan<byte> line) => line.EndsWith("Traceback (most recent call last):"u8);

    /// <summary>Whether the line is an exception indented by exactly two spaces, as Koa indents a whole trace. Errors
    /// inside a printed object are indented further.</summary>
    public static bool IsIndentedException(ReadOnlySpan<byte> line) =>
        line is [(byte)' ', (byte)' ', >= (byte)'A' and <= (byte)'Z', ..]
        && IsException(line[2..], out var isQualified) && !isQualified;

    public static bool IsPythonFrame(ReadOnlySpan<byte> text) => text.StartsWith("File \""u8);

    /// <summary>Finds an exception after a sentence: <c>Lookup failed: TypeError: fetch failed</c>.</summary>
    /// <returns>The text from the exception on; empty if there is none.</returns>
    public static ReadOnlySpan<byte> FindAfterSentence(ReadOnlySpan<byte> text)
    {
        for (var space = text.IndexOf((byte)' '); space >= 0; space = text.IndexOf((byte)' '))
        {
            text = text[(space + 1)..];
            if (IsException(text, out _)) return text;
        }

        return default;
    }

    /// <summary>Whether the line starts a Rails exception with a multi-line message. Rails puts the message in
    /// parentheses, which a later line then closes.</summary>
    public static bool IsOpenRails(ReadOnlySpan<byte> text)
    {
        if (text is not [>= (byte)'A' and <= (byte)'Z', >= (byte)'a', ..]) return false;
        var name = TakeName(text);
        return text[name.Length..].StartsWith(" ("u8) && (name[1..].EndsWith("Error"u8) || name.Contains((byte)':'))
            && text.Count((byte)'(') > text.Count((byte)')');
    }

    /// <summary>PHP and Monolog name the exception inside their log line. Its message and frames follow.</summary>
    public static bool OpensPhpTrace(ReadOnlySpan<byte> line) =>
        line.IndexOf("error:  Uncaught "u8) > 0 || line.IndexOf("error: Uncaught "u8) > 0
        || (line.IndexOf("\"[object] ("u8) > 0 && line.IndexOf("\"}"u8) < 0);

    /// <summary>Whether an exception's message evidently continues on the next line: the line ends with a colon, a
    /// comma or an opening bracket, or announces validation errors.</summary>
    public static bool PromisesMore(ReadOnlySpan<byte> line) =>
        line.TrimEnd((byte)' ') is [.., (byte)':' or (byte)'[' or (byte)'{' or (byte)'(' or (byte)',']
        || line.IndexOf(" validation error"u8) > 0;

    /// <summary>Whether the line can end a Python traceback: any class name, alone or before a colon.</summary>
    public static bool IsPythonException(ReadOnlySpan<byte> line)
    {
        var length = line.IndexOfAnyExcept(NameBytes);
        var name = length < 0 ? line : line[..length];
        return name is [>= (byte)'A', ..] && (char.IsAsciiLetterUpper((char)name[0]) || name.Contains((byte)'.'))
            && (length < 0 || line[length] == ':' || line[length..].StartsWith("<locals>"u8));
    }

    /// <summary>Whether the line starts with a class name that has a package or module, alone or before a colon. After
    /// a warning or an error message, such a line counts as an exception even if the name does not end in Exception or
    /// Error: <c>org.apache.axis2.AxisFault: …</c>.</summary>
    public static bool IsQualifiedClass(ReadOnlySpan<byte> line)
    {
        var name = TakeName(line);
        var after = line[name.Length..];
        var dot = name.LastIndexOfAny((byte)'.', (byte)':');
        return dot > 0 && char.IsAsciiLetter((char)name[0]) && (after.IsEmpty || after.StartsWith(": "u8))
            && name[(dot + 1)..] is [>= (byte)'A' and <= (byte)'Z', _, ..] && !LevelNames.IsInCapitals(name[dot..]);
    }

    /// <summary>The function of a Go frame, with its arguments or, as loggers print it, without.</summary>
    public static bool IsGoFunction(ReadOnlySpan<byte> line)
    {
        var space = line.IndexOf((byte)' ');
        var name = space < 0 ? line : line[..space];
        var hasArguments = name.Contains((byte)'(') && line[^1] == ')';
        if (hasArguments) return name.Contains((byte)'.') || name.StartsWith("panic("u8);
        return space < 0 && name.LastIndexOf((byte)'.') > Math.Max(name.LastIndexOf((byte)'/'), 0)
            && !name.Contains((byte)':') && name[0] >= 'a' && name[^1] != '.';
    }

    /// <summary>Whether the line is a Go function that cannot be mistaken for a file name or a host name, so that it
    /// can be the first frame of a trace.</summary>
    public static bool IsFirstGoFunction(ReadOnlySpan<byte> line) =>
        IsGoFunction(line) && (line.IndexOf(".(*"u8) > 0 || line.StartsWith("github.com/"u8)
            || line.StartsWith("runtime."u8) || (line.StartsWith("main."u8) && line.Length > "main.cpp".Length));

    /// <summary>The lines with which PostgreSQL explains the message before them, in its log and in the exceptions of
    /// its drivers.</summary>
    public static bool IsPostgresDetail(ReadOnlySpan<byte> text) =>
        text.StartsWith("DETAIL:  "u8) || text.StartsWith("STATEMENT:  "u8) || text.StartsWith("HINT:  "u8)
        || text.StartsWith("CONTEXT:  "u8) || text.StartsWith("QUERY:  "u8);

    /// <summary>Matches <c>Error Number:-2,State:0,Class:11</c>. The state is required, because other programs also
    /// start messages with "Error Number:".</summary>
    private static bool IsSqlClientTrailer(ReadOnlySpan<byte> text) =>
        text.StartsWith("Error Number:"u8) && text.IndexOf(",State:"u8) > 0;

    private static bool IsPhpWrapper(ReadOnlySpan<byte> text) =>
        text.StartsWith("Next "u8) && IsException(text["Next ".Length..], out _);

    /// <returns>The length of the text before the source location; 0 if the line is not a Rust panic.</returns>
    private static int MeasureRustPanic(ReadOnlySpan<byte> text)
    {
        var panic = text.StartsWith("thread '"u8) ? text.IndexOf(" panicked at "u8) : -1;
        return panic < 0 ? 0 : panic + " panicked at ".Length;
    }

    private static Phrase? FindPhrase(ReadOnlySpan<byte> text)
    {
        if (text[0] >= Phrases.Length) return null;
        foreach (var phrase in Phrases[text[0]])
            if (text.StartsWith(phrase.Bytes)) return phrase;
        return null;
    }

    private static TracePart ClassifyIndented(ReadOnlySpan<byte> text)
    {
        if (text.StartsWith("at "u8) || IsPythonFrame(text) || text.StartsWith("from "u8)) return TracePart.Frame;
        if (text.StartsWith("---> "u8)) return TracePart.Cause;
        return text.StartsWith("+ Exception Group Traceback"u8) ? TracePart.Traceback : TracePart.Indented;
    }

    private static TracePart FindStart(ReadOnlySpan<byte> text)
    {
        if (FindPhrase(text) is { } phrase) return phrase.Part;
        if (MeasureRustPanic(text) > 0) return TracePart.RustPanic;
        if (!IsException(text, out var isQualified)) return TracePart.None;
        return isQualified ? TracePart.Exception : TracePart.BareException;
    }

    /// <summary>A class name that ends in Exception or Error, then a colon, a code in brackets, or nothing.</summary>
    private static bool IsException(ReadOnlySpan<byte> text, out bool isQualified)
    {
        isQualified = false;
        if (text.IsEmpty || !char.IsAsciiLetter((char)text[0])) return false;
        var name = TakeName(text);
        var after = text[name.Length..];
        var isException = name.EndsWith("Exception"u8) || name.EndsWith("Throwable"u8) || name.EndsWith("Error"u8)
            || name.IndexOf("Exception$"u8) > 0 // a nested class
            // Rails writes "A::B (text):", where any class with a namespace counts.
            || (after.StartsWith(" ("u8) && after.EndsWith("):"u8) && name.Contains((byte)':'));
        if (!isException) return false;
        isQualified = name.IndexOfAny(".:\\"u8) > 0;
        if (after.IsEmpty) return isQualified || name.Length > "Exception".Length;
        // Logback writes ": null" for an exception without a message.
        if (isQualified && after.SequenceEqual(": null"u8)) return true;
        if (after[0] == ':') return !LevelWords.IsNothing(after[1..]);
        if (after[0] == '[') return name.EndsWith("Exception"u8); // Elasticsearch writes "SomeException[text]"
        // Node.js writes "Error [ERR_X]: text", .NET "X (0x80004005): text", and Rails "X (text):".
        return (after.StartsWith(" ["u8) && after.IndexOf("]: "u8) > 0)
            || (after.StartsWith(" ("u8) && after.IndexOf("):"u8) > 0);
    }

    /// <summary>The name of a class at the start of the text, with its namespace.</summary>
    public static ReadOnlySpan<byte> TakeName(ReadOnlySpan<byte> text)
    {
        for (var length = 0; ; length += 2)
        {
            var run = text[length..].IndexOfAnyExcept(NameBytes);
            length = run < 0 ? text.Length : length + run;
            if (!text[length..].StartsWith("::"u8)) return text[..length];
        }
    }

    /// <summary>Classifies lines that start with a source location: frames of Ruby and Gin, and the first line of a
    /// Node.js crash.</summary>
    private static TracePart ClassifyLocation(ReadOnlySpan<byte> text)
    {
        if (text[0] is (>= (byte)'0' and <= (byte)'9') or (byte)'[') return TracePart.None;
        var method = text.IndexOf(":in "u8);
        if (method > 0 && char.IsAsciiDigit((char)text[method - 1])
            && text[(method + 4)..] is [(byte)'`' or (byte)'\'', ..])
        {
            // Rails puts the gem and its version before the file.
            var spaces = text[..method].Count((byte)' ');
            if (spaces != 0 && (spaces != 2 || text.IndexOf(") "u8) < 0)) return TracePart.None;
            return text[method..].IndexOf("': "u8) > 0 ? TracePart.RubyException : TracePart.Frame;
        }

        if (text[^1] == ')' && text.IndexOf(" (0x"u8) is > 0 and var address)
        {
            var place = text[..address];
            var isPlace = !place.Contains((byte)' ') && place.TrimEnd("0123456789"u8) is [_, .., (byte)':'];
            return isPlace ? TracePart.Frame : TracePart.None;
        }

        if (!char.IsAsciiDigit((char)text[^1]) || text.Contains((byte)' ')) return TracePart.None;
        var file = text.TrimEnd("0123456789"u8);
        var isScript = (file[0] == '/' || file.StartsWith("file://"u8))
            && (file.EndsWith("js:"u8) || file.EndsWith(".ts:"u8));
        var isBuiltIn = file[^1] == ':' && (file.StartsWith("node:"u8) || file.StartsWith("<anonymous_script>"u8));
        return isScript || isBuiltIn ? TracePart.NodeSource : TracePart.None;
    }

    private static bool IsCall(ReadOnlySpan<byte> text)
    {
        var length = text.IndexOfAny((byte)'(', (byte)' ');
        return length > 0 && text[length] == '(' && text[..length].Contains((byte)'.');
    }

    private static Phrase[][] CreatePhrases(Phrase[] phrases) =>
        [.. Enumerable.Range(0, 128).Select(first => Array.FindAll(phrases, phrase => phrase.Bytes[0] == first))];

    private sealed class Phrase(string text, TracePart part, TraceRole role = TraceRole.Other)
    {
        public byte[] Bytes { get; } = Encoding.ASCII.GetBytes(text);

        public TracePart Part => part;

        public TraceRole Role => role;
    }
}
