using System.Text;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Counting;

/// <summary>Describes a kind of error by its first entry.</summary>
internal static class KindExample
{
    /// <summary>Characters of a whole example.</summary>
    public const int LengthMax = 1600;

    private const int LinesMax = 8, LineLengthMax = 300, HeadLengthMax = 900;

    /// <returns>The title, the entry's first lines, and the line that names the exception if it comes later, as in
    /// Python.</returns>
    public static string Create(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> metadata)
    {
        var title = ErrorFingerprint.GetTitle(entry, metadata);
        var text = Unfold(entry, metadata);
        var lines = text.Split('\n', LinesMax + 1).Take(LinesMax).Where(line => !string.IsNullOrWhiteSpace(line));
        var head = FaultText.Cut(string.Join('\n', lines.Select(Cut)), HeadLengthMax);
        var exception = !text.Contains('\n') ? ""
            : Cut(Encoding.UTF8.GetString(StackTraces.FindException(Encoding.UTF8.GetBytes(text))));
        return head.Contains(exception, StringComparison.Ordinal)
            ? $"{title}\n{head}" : $"{title}\n{head}\n…\n{exception}";
    }

    private static string Cut(string line) => FaultText.Cut(line.TrimEnd(), LineLengthMax);

    /// <summary>Gives its lines back to a trace in a field of a record, or in the metadata of OpenTelemetry.</summary>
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
        using var unescaped = PlainText.Unescape(plain.Bytes);
        return Encoding.UTF8.GetString(unescaped.Bytes);
    }
}
