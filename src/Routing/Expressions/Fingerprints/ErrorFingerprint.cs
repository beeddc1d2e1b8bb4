using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Identifies the cause of an error from one entry: by its exception and top frames, else by its request, else
/// by the constant words of its message. Pure and thread-safe.</summary>
/// <seealso href="docs/formats/error-fingerprint.md"/>
internal static class ErrorFingerprint
{
    /// <summary>Fingerprints are stored, so any change to a result needs a new version.</summary>
    public const int Version = 1;

    /// <summary>Characters.</summary>
    public const int TitleLengthMax = 300;

    /// <summary>Records inside the message of a record, as in Docker's log files.</summary>
    private const int NestingMax = 3;

    /// <summary>Allocates nothing.</summary>
    /// <param name="entry">Its lines, joined with line feeds.</param>
    /// <param name="metadata">Of its first line, as <see cref="MetadataReader"/> reads it.</param>
    public static ulong Of(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> metadata) => Read(entry, metadata, null);

    /// <summary>The exception and where it was thrown, the request, or the message.</summary>
    public static string GetTitle(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> metadata)
    {
        var title = new ErrorTitle();
        Read(entry, metadata, title);
        return title.ToString();
    }

    private static ulong Read(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> metadata, ErrorTitle? title)
    {
        for (var pairs = new MetadataReader(metadata); pairs.Read();)
        {
            // OpenTelemetry keeps the trace out of the line.
            if (!pairs.Name.StartsWith("exception"u8) || !pairs.Name.EndsWith("stacktrace"u8)) continue;
            var trace = StackSummary.Read(pairs.Value);
            if (trace.IsComplete) return trace.Identify(0, title);
        }

        return OfText(entry, nesting: 0, title);
    }

    private static ulong OfText(ReadOnlySpan<byte> text, int nesting, ErrorTitle? title)
    {
        if (nesting < NestingMax && LineShape.IsJson(text)) return OfRecord(ErrorFields.Read(text), nesting, title);
        using var plain = PlainText.StripColours(text);
        var entry = plain.Bytes.Trim(" \t\r\n"u8);
        if (nesting == 0 && IsFolded(entry))
        {
            using var unfolded = PlainText.Unescape(entry);
            return OfText(unfolded.Bytes, nesting + 1, title);
        }

        var line = TakeLine(entry);
        var rest = entry[line.Length..].TrimStart(" \t\r\n"u8);
        if (rest.IsEmpty && RequestLine.Find(line) is { IsFound: true } request)
            return RequestLine.Identify(request.Method, request.Target, request.Status, title);

        var message = LogMessage.Find(line, out var isRecord);
        if (rest.IsEmpty) return OfMessage(message.IsEmpty ? line : message, isRecord, nesting, title);
        var trace = StackSummary.Read(message, entry[line.Length..]);
        if (trace.IsComplete) return trace.Identify(0, title);
        // .NET's console and Rails put the message below the header.
        if (message.IsEmpty) message = TakeLine(rest);
        var hash = trace.StartsWith(message) ? 0 : OfMessage(message, isRecord, nesting, title);
        return trace.IsFound ? trace.Identify(hash, title) : hash;
    }

    private static ulong OfMessage(ReadOnlySpan<byte> message, bool isRecord, int nesting, ErrorTitle? title)
    {
        if (nesting < NestingMax)
        {
            if (isRecord) return OfRecord(ErrorFields.Read(message), nesting, title);
            var json = message.IndexOf("{\""u8);
            if (json >= 0)
            {
                var fields = ErrorFields.Read(message[json..]);
                if (json > 0) fields.Message = message[..json];
                return OfRecord(fields, nesting, title);
            }
        }

        title?.Add("", message);
        return MessageWords.Hash(0, message);
    }

    private static ulong OfRecord(ErrorFields fields, int nesting, ErrorTitle? title)
    {
        using var uncoloured = PlainText.StripColours(fields.Stack);
        using var stack = PlainText.Unescape(uncoloured.Bytes);
        var trace = StackSummary.Read(stack.Bytes);
        if (trace.IsComplete) return trace.Identify(0, title);

        using var message = PlainText.Unescape(fields.Message);
        using var path = PlainText.Unescape(fields.Path);
        using var error = PlainText.Unescape(fields.Error);
        var hash = 0UL;
        if (fields.IsRequest && !StackSummary.Read(message.Bytes).IsComplete)
            hash = RequestLine.Identify(fields.Method, path.Bytes, fields.Status, title);
        else if (!message.Bytes.IsEmpty) hash = OfText(message.Bytes, nesting + 1, title);
        else if (fields.Type.IsEmpty && error.Bytes.IsEmpty && !trace.IsFound)
        {
            title?.Add("", fields.Text);
            return fields.NamesHash;
        }

        if (!fields.Type.IsEmpty)
        {
            using var type = PlainText.Unescape(fields.Type);
            title?.Add(": ", type.Bytes);
            hash = MessageWords.Hash(hash, type.Bytes[(type.Bytes.LastIndexOf((byte)'\\') + 1)..]);
        }

        var cause = TakeLine(error.Bytes);
        if (!cause.IsEmpty && !cause.SequenceEqual(message.Bytes))
        {
            title?.Add(": ", cause);
            hash = MessageWords.Hash(hash, cause);
        }

        return trace.IsFound ? trace.Identify(hash, title) : hash;
    }

    /// <summary>rsyslog escapes all line breaks, and Apache those of PHP's traces.</summary>
    private static bool IsFolded(ReadOnlySpan<byte> entry) =>
        !entry.Contains((byte)'\n') && (entry.IndexOf("#012"u8) > 0 || entry.IndexOf(@"\nStack trace:\n"u8) > 0);

    private static ReadOnlySpan<byte> TakeLine(ReadOnlySpan<byte> text)
    {
        var length = text.IndexOfAny((byte)'\n', (byte)'\r');
        return length < 0 ? text : text[..length];
    }
}
