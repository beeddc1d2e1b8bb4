using System.Text;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Counting;

/// <summary>Describes a kind of error by its first entry.</summary>
internal static class KindExample
{
    /// <summary>The maximum length of an example, in characters.</summary>
    public const int LengthMax = 1600;

    private const int LinesMax = 8, LineLengthMax = 300, HeadLengthMax = 900;

    /// <returns>The title, the entry's first lines without the frames of libraries, and the line that names the
    /// exception if it comes later, as in Python.</returns>
    public static string Create(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> metadata)
    {
        var title = ErrorFingerprint.GetTitle(entry, metadata);
        using var unwrapped = new UnwrappedEntry(entry);
        var text = Unfold(unwrapped.Text, metadata);
        var lines = SelectLines(text);
        var head = FaultText.Cut(string.Join('\n', lines.Select(Cut)), HeadLengthMax);
        var exception = Cut(StackSummary.FindException(Encoding.UTF8.GetBytes(text)));
        return head.Contains(exception, StringComparison.Ordinal)
            ? $"{title}\n{head}" : $"{title}\n{head}\n…\n{exception}";
    }

    private static List<string> SelectLines(string text)
    {
        var all = text.Split('\n').Where(line => line.AsSpan().ContainsAnyExcept(" \t\r^~")).ToList();
        var own = new List<string>();
        var lastOwnFrame = -1;
        var isInLibrary = false;
        var isPython = false;
        var grammar = default(TraceGrammar);
        for (var i = 0; i < all.Count; i++)
        {
            var previous = Encoding.UTF8.GetBytes(i > 0 ? all[i - 1] : "");
            var line = grammar.Read(Encoding.UTF8.GetBytes(all[i].TrimEnd()), previous);
            var frame = line.Frame;
            isPython |= line.Role == TraceRole.Traceback;
            // Also drop a library frame's other line: Python prints source below the frame, and Go the function above.
            var isSource = isInLibrary && line.Role == TraceRole.TracebackSource;
            isInLibrary = frame.IsFound ? i > 0 && (frame.IsLibrary || frame.IsGenerated) : isSource;
            if (frame.IsFound && !isInLibrary) lastOwnFrame = own.Count;
            if (!isInLibrary) own.Add(all[i]);
            else if (frame.Function.Overlaps(previous) && own.Count > 1) own.RemoveAt(own.Count - 1);
        }

        if (lastOwnFrame < 0) return [.. all.Take(LinesMax)];
        // Python prints the innermost frame last, so keep the lines around the application's last frame.
        var start = isPython ? Math.Max(1, lastOwnFrame + 4 - LinesMax) : 1;
        return [own[0], .. own.Skip(start).Take(LinesMax - 1)];
    }

    private static string Cut(string line) => FaultText.Cut(line.TrimEnd(), LineLengthMax);

    /// <summary>Returns the entry as multi-line text. A stack trace in a field of a structured record, or in
    /// OpenTelemetry metadata, is expanded into lines.</summary>
    private static string Unfold(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> metadata)
    {
        using var plain = PlainText.StripColours(entry);
        var text = Encoding.UTF8.GetString(plain.Bytes);
        if (text.Contains('\n')) return text;
        for (var pairs = new MetadataReader(metadata); pairs.Read();)
        {
            if (Encoding.UTF8.GetString(pairs.Name) is "exception.stacktrace" or "exception_stacktrace")
                return $"{text}\n{Encoding.UTF8.GetString(pairs.Value)}";
        }

        if (!LineShape.IsJson(entry) && !text.Contains("=\"", StringComparison.Ordinal)) return text;
        var fields = ErrorFields.Read(plain.Bytes);
        return fields.Stack.IsEmpty ? Unescape(plain.Bytes) : $"{Unescape(fields.Message)}\n{Unescape(fields.Stack)}";
    }

    private static string Unescape(ReadOnlySpan<byte> text)
    {
        using var unescaped = PlainText.Unescape(text);
        return Encoding.UTF8.GetString(unescaped.Bytes);
    }
}
