using System.Text;

namespace Weir.Routing.Expressions.Entries;

/// <summary>The function and the file of one frame of a stack trace, without line numbers, arguments and
/// addresses.</summary>
internal readonly ref struct TraceFrame
{
    private static readonly byte[][] LibraryFunctions = Encode(
        "java.", "javax.", "jakarta.", "jdk.", "sun.", "com.sun.", "kotlin.", "kotlinx.", "scala.",
        "org.springframework.", "org.apache.", "org.hibernate.", "org.postgresql.", "org.eclipse.", "com.mysql.",
        "com.zaxxer.", "com.fasterxml.", "com.google.", "io.netty.", "io.grpc.", "reactor.", "okhttp3.", "feign.",
        "System.", "Microsoft.", "Npgsql.", "Newtonsoft.", "runtime.", "runtime/", "net/http.");

    private static readonly byte[][] LibraryFolders = Encode(
        "-packages/", "/lib/python", "node_modules", "vendor/", "/gems/", "/lib/ruby/", "/pkg/mod/", "/usr/local/go/");

    private TraceFrame(ReadOnlySpan<byte> function, ReadOnlySpan<byte> path)
    {
        Function = function;
        Path = path;
    }

    public ReadOnlySpan<byte> Function { get; }

    /// <summary>The path of the source file. Empty for the JVM and .NET, whose functions have qualified
    /// names.</summary>
    public ReadOnlySpan<byte> Path { get; }

    public ReadOnlySpan<byte> FileName => Path[(Path.LastIndexOfAny((byte)'/', (byte)'\\') + 1)..];

    public bool IsFound => !Function.IsEmpty || !Path.IsEmpty;

    /// <summary>Whether the frame is a generated proxy or accessor, which a runtime may add or remove between
    /// runs.</summary>
    public bool IsGenerated => Function.IndexOf("$$"u8) >= 0 || Function.IndexOf("$Proxy"u8) >= 0
        || Function.IndexOf(".reflect."u8) >= 0 || Function.StartsWith("lambda_method"u8);

    /// <summary>Whether the frame is in a runtime or a common library, and so does not show which part of the program
    /// failed.</summary>
    public bool IsLibrary
    {
        get
        {
            foreach (var prefix in LibraryFunctions)
                if (Function.StartsWith(prefix)) return true;
            if (Path.IsEmpty) return false;
            foreach (var folder in LibraryFolders)
                if (Path.IndexOf(folder) >= 0) return true;
            // Library frames are also those that Rails writes as "gem (version) path", and those with a runtime's own
            // location, such as "<anonymous>" or "[internal function]".
            return Path[0] is (byte)'<' or (byte)'[' || Path.StartsWith("node:"u8) || Path.StartsWith("internal/"u8)
                || Path.StartsWith("index "u8) || Path.IndexOf(") "u8) > 0;
        }
    }

    /// <summary>Whether a line has the form of a frame of the JVM, .NET or Node.js.</summary>
    public static bool IsCall(ReadOnlySpan<byte> line) => StackTraces.TrimMargin(line).StartsWith("at "u8);

    /// <param name="text">One line, without its indentation.</param>
    /// <param name="previous">The line before it, in which Go names the function.</param>
    public static TraceFrame Read(ReadOnlySpan<byte> text, ReadOnlySpan<byte> previous)
    {
        if (text.StartsWith("at "u8)) return ReadCall(text[3..]);
        if (StackTraces.IsPythonFrame(text))
        {
            var name = text.IndexOf(", in "u8);
            return new TraceFrame(name < 0 ? default : text[(name + 5)..], TakeUntil(text[6..], (byte)'"'));
        }

        if (text is [(byte)'#', >= (byte)'0' and <= (byte)'9', ..]) return ReadPhp(text);
        var frame = ReadRuby(text);
        return frame.IsFound ? frame : ReadGo(text, previous);
    }

    /// <summary>Reads a Ruby frame, <c>from app.rb:5:in 'pay'</c>, which can also start the line of an
    /// exception.</summary>
    public static TraceFrame ReadRuby(ReadOnlySpan<byte> text)
    {
        var method = text.IndexOf(":in "u8);
        if (method <= 0 || text[(method + 4)..] is not [(byte)'`' or (byte)'\'', ..]) return default;
        var path = TrimPosition(text[..method]);
        if (path.StartsWith("from "u8)) path = path[5..];
        return new TraceFrame(TakeUntil(text[(method + 5)..], (byte)'\''), path);
    }

    /// <param name="place">A path, a line and a column.</param>
    public static TraceFrame OfPlace(ReadOnlySpan<byte> place) => new(default, TrimPosition(place));

    /// <summary>Reads the text after "at " in a frame of the JVM, .NET or Node.js.</summary>
    private static TraceFrame ReadCall(ReadOnlySpan<byte> text)
    {
        text = text.TrimEnd(" {"u8);
        if (text.StartsWith("async "u8)) text = text[6..];
        if (text is [.., >= (byte)'0' and <= (byte)'9'] && !text.Contains((byte)' ')) return OfPlace(text);
        var open = text.IndexOf((byte)'(');
        if (open <= 0) return default;
        var name = text[..open];
        if (name[^1] == ' ')
            return text[^1] == ')' ? new TraceFrame(name[..^1], TrimPosition(text[(open + 1)..^1])) : default;
        // Remove the module and version that the JVM puts before the class, up to a slash. Keep the whole name of a
        // lambda, which has a slash too.
        return new TraceFrame(name.IndexOf("$$"u8) >= 0 ? name : name[(name.LastIndexOf((byte)'/') + 1)..], default);
    }

    /// <summary>Reads a PHP frame: <c>#0 /app/Db.php(70): Db->open('name')</c>.</summary>
    private static TraceFrame ReadPhp(ReadOnlySpan<byte> text)
    {
        var rest = text[(text.IndexOf((byte)' ') + 1)..];
        var call = rest.IndexOf(": "u8);
        if (call <= 0 || rest[call - 1] is not ((byte)')' or (byte)']')) return default;
        return new TraceFrame(TakeUntil(rest[(call + 2)..], (byte)'('), TakeUntil(rest[..call], (byte)'('));
    }

    private static TraceFrame ReadGo(ReadOnlySpan<byte> text, ReadOnlySpan<byte> previous)
    {
        var place = TakeUntil(text, (byte)' ');
        var path = TrimPosition(place);
        if (!path.EndsWith(".go"u8) || !char.IsAsciiDigit((char)place[^1])) return default;
        if (!StackTraces.IsGoFunction(previous)) return new TraceFrame(default, path);
        var arguments = previous[^1] == ')' ? previous.LastIndexOf((byte)'(') : -1;
        return new TraceFrame(arguments < 0 ? previous : previous[..arguments], path);
    }

    private static ReadOnlySpan<byte> TrimPosition(ReadOnlySpan<byte> place) => place.TrimEnd("0123456789:"u8);

    private static ReadOnlySpan<byte> TakeUntil(ReadOnlySpan<byte> text, byte end)
    {
        var length = text.IndexOf(end);
        return length < 0 ? text : text[..length];
    }

    private static byte[][] Encode(params string[] texts) => [.. texts.Select(text => Encoding.ASCII.GetBytes(text))];
}
