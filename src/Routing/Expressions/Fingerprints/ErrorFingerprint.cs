using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Identifies the cause of an error from one entry: by its exception and top frames, else by its request, else
/// by the constant words of its message. Pure and thread-safe.</summary>
/// <seealso href="docs/formats/error-fingerprint.md"/>
internal static class ErrorFingerprint
{
    /// <summary>The version of <see cref="ErrorIdentity.Base"/>. Fingerprints are stored, so any change to that hash
    /// needs a new version.</summary>
    public const int Version = 1;

    /// <summary>The revision of the rules that group errors. It is increased when errors are split differently but keep
    /// their <see cref="ErrorIdentity.Base"/>.</summary>
    public const int Revision = 2;

    /// <summary>The most characters in the title of an error.</summary>
    public const int TitleLengthMax = 300;

    /// <summary>The deepest nesting of records in the messages of other records, as in Docker's log files.</summary>
    private const int NestingMax = 3;

    /// <summary>Computes the fingerprints of an entry. Allocates nothing.</summary>
    /// <param name="entry">The entry's lines, joined with line feeds.</param>
    /// <param name="metadata">The metadata of the entry's first line, encoded for <see cref="MetadataReader"/>.</param>
    public static ErrorIdentity Identify(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> metadata)
    {
        using var unwrapped = new UnwrappedEntry(entry);
        var identity = Identify(entry, unwrapped, metadata, PathJoining.Leading);
        if (!identity.HasCause) FindCause(unwrapped.Text, ref identity, null);
        if (!identity.Wording.HasPathWords) return identity;

        var joined = Identify(entry, unwrapped, metadata, PathJoining.All);
        if (!joined.HasCause) FindCause(unwrapped.Text, ref joined, null);
        if (joined.Kind != identity.Kind) identity.Wording.PathKind = joined.Kind;
        return identity;
    }

    /// <summary>Returns an entry's former kind, which stored silences can have. Its rules begin a new entry at a line
    /// in one of the <see cref="LoggerLayouts"/>, do not join words to a path, and do not hash the cause.</summary>
    public static ulong GetFormerKind(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> metadata)
    {
        var joiner = default(EntryJoiner);
        // Duplicate a one-line exception without frames, because the former rules join its repetitions into one entry.
        // The id of a single such exception has not changed.
        var isBare = !entry.Contains((byte)'\n')
            && StackTraces.Classify(new LinePrefix(entry).Text) == TracePart.Exception;
        var former = isBare ? (byte[])[.. entry, (byte)'\n', .. entry] : entry;
        foreach (var range in entry.Split((byte)'\n'))
        {
            if (!joiner.Add(entry[range]) || !joiner.IsInLayout) continue;
            former = entry[..(range.Start.Value - 1)];
            break;
        }

        using var unwrapped = new UnwrappedEntry(former);
        return Identify(former, unwrapped, metadata, PathJoining.None).Wording.WithoutCause.Fingerprint;
    }

    /// <inheritdoc cref="ErrorIdentity.Base"/>
    public static ulong Of(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> metadata)
    {
        var unused = default(ErrorIdentity);
        return Read(entry, metadata, ref unused, null);
    }

    /// <summary>Returns an entry's former fingerprint, which stored errors can have. Its rules begin a new entry at the
    /// first line for which <see cref="EntryJoiner.IsExtended"/> is true.</summary>
    /// <returns>0 if the lines before that line were not an error by themselves.</returns>
    public static ulong OfFormerEntry(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> metadata)
    {
        var joiner = default(EntryJoiner);
        foreach (var range in entry.Split((byte)'\n'))
        {
            if (!joiner.Add(entry[range]) || !joiner.IsExtended) continue;
            using var first = PlainText.StripColours(TakeLine(entry));
            // Trim the colon, because the former rules do not treat a line that ends with Python's traceback heading as
            // an error.
            var level = LineShape.Read(first.Bytes.TrimEnd((byte)':')).Level;
            var wasError = level >= LineLevel.Warn;
            return wasError ? Of(entry[..(range.Start.Value - 1)], metadata) : 0;
        }

        return Of(entry, metadata);
    }

    /// <summary>Returns the title of an error: the exception and where it was thrown, else the request, else the
    /// message.</summary>
    public static string GetTitle(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> metadata)
    {
        var title = new ErrorTitle();
        var identity = default(ErrorIdentity);
        using var unwrapped = new UnwrappedEntry(entry);
        Read(unwrapped.Text, metadata, ref identity, title);
        if (!identity.HasCause) FindCause(unwrapped.Text, ref identity, title);
        return title.ToString();
    }

    private static ErrorIdentity Identify(
        ReadOnlySpan<byte> entry, in UnwrappedEntry unwrapped, ReadOnlySpan<byte> metadata, PathJoining joining)
    {
        var identity = new ErrorIdentity { Wording = new Wording { Joining = joining } };
        var hash = Read(unwrapped.WasWrapped ? unwrapped.Text : entry, metadata, ref identity, null);
        identity.Base = unwrapped.WasWrapped ? Of(entry, metadata) : hash;
        if (identity.Family == 0) identity.Family = hash;
        identity.Wording.Shape ^= identity.Family;
        return identity;
    }

    /// <summary>Looks for a stack trace in a logger's own layout, or for an error in a nested field. Does not change
    /// <see cref="ErrorIdentity.Base"/>.</summary>
    private static void FindCause(ReadOnlySpan<byte> entry, ref ErrorIdentity identity, ErrorTitle? title)
    {
        using var restored = new RestoredTrace(entry);
        var trace = StackSummary.Read(restored.Text);
        if (trace.IsComplete)
        {
            title?.Clear();
            identity.Wording.Restart();
            identity.Family = trace.Identify(0, ref identity, title);
            identity.Wording.Shape ^= identity.Family;
            return;
        }

        using var error = PlainText.Unescape(ErrorFields.FindNestedError(entry));
        var cause = TakeLine(error.Bytes.IsEmpty ? ErrorFields.FindDictionaryMessage(entry) : error.Bytes);
        if (cause.IsEmpty || LevelWords.IsNothing(cause)) return;
        if (title?.Contains(cause) == false) title.Add(": ", cause);
        MessageWords.List(cause, ref identity.Wording);
    }

    private static ulong Read(
        ReadOnlySpan<byte> entry, ReadOnlySpan<byte> metadata, ref ErrorIdentity identity, ErrorTitle? title)
    {
        for (var pairs = new MetadataReader(metadata); pairs.Read();)
        {
            // OpenTelemetry puts the stack trace into the metadata exception.stacktrace instead of the line.
            if (!pairs.Name.StartsWith("exception"u8) || !pairs.Name.EndsWith("stacktrace"u8)) continue;
            var trace = StackSummary.Read(pairs.Value);
            if (trace.IsComplete) return trace.Identify(0, ref identity, title);
        }

        return OfText(entry, nesting: 0, ref identity, title);
    }

    private static ulong OfText(ReadOnlySpan<byte> text, int nesting, ref ErrorIdentity identity, ErrorTitle? title)
    {
        if (nesting < NestingMax && LineShape.IsJson(text))
            return OfRecord(ErrorFields.Read(text), nesting, ref identity, title);
        using var plain = PlainText.StripColours(text);
        var entry = plain.Bytes.Trim(" \t\r\n"u8);
        if (nesting == 0 && IsFolded(entry))
        {
            using var unfolded = PlainText.Unescape(entry);
            return OfText(unfolded.Bytes, nesting + 1, ref identity, title);
        }

        var line = TakeLine(entry);
        var rest = entry[line.Length..].TrimStart(" \t\r\n"u8);
        if (rest.IsEmpty && RequestLine.Find(line) is { IsFound: true } request)
        {
            identity.Family = RequestLine.GetGatewayFamily(request.Status);
            return RequestLine.Identify(request.Method, request.Target, request.Status, title);
        }

        var message = LogMessage.Find(line, out var isRecord);
        if (rest.IsEmpty && message.IsEmpty) title?.Add("", "(no message)"u8);
        if (rest.IsEmpty) return OfMessage(message.IsEmpty ? line : message, isRecord, nesting, ref identity, title);
        var trace = StackSummary.Read(message, entry[line.Length..]);
        if (trace.IsComplete) return trace.Identify(0, ref identity, title);
        // .NET's console and Rails put the message below the header.
        if (message.IsEmpty) message = TakeLine(rest);
        var hash = trace.StartsWith(message) ? 0 : OfMessage(message, isRecord, nesting, ref identity, title);
        if (!trace.IsFound) return hash;
        hash = trace.Identify(hash, ref identity, title);
        if (trace.HasFrames) IdentifyAfterSentence(message, entry[line.Length..], ref identity);
        return hash;
    }

    /// <summary>Computes the family from an exception that follows a sentence on the same line. The sentence is only
    /// the log message, and does not affect the family.</summary>
    private static void IdentifyAfterSentence(
        ReadOnlySpan<byte> message, ReadOnlySpan<byte> rest, ref ErrorIdentity identity)
    {
        var exception = StackTraces.FindAfterSentence(message);
        var trace = exception.IsEmpty ? default : StackSummary.Read(exception, rest);
        if (!trace.IsComplete) return;
        identity.Wording.Restart();
        identity.Family = trace.Identify(0, ref identity, null);
    }

    private static ulong OfMessage(
        ReadOnlySpan<byte> message, bool isRecord, int nesting, ref ErrorIdentity identity, ErrorTitle? title)
    {
        if (nesting < NestingMax)
        {
            if (isRecord) return OfRecord(ErrorFields.Read(message), nesting, ref identity, title);
            var json = message.IndexOf("{\""u8);
            if (json >= 0)
            {
                var fields = ErrorFields.Read(message[json..]);
                if (json > 0) fields.Message = message[..json];
                return OfRecord(fields, nesting, ref identity, title);
            }
        }

        title?.Add(" ", message);
        return MessageWords.Hash(0, message, ref identity.Wording);
    }

    private static ulong OfRecord(ErrorFields fields, int nesting, ref ErrorIdentity identity, ErrorTitle? title)
    {
        using var uncoloured = PlainText.StripColours(fields.Stack);
        using var stack = PlainText.Unescape(uncoloured.Bytes);
        var trace = StackSummary.Read(stack.Bytes);
        if (title is not null && trace.IsComplete && trace.LacksMessage)
        {
            using var text = PlainText.Unescape(fields.Error.IsEmpty ? fields.Message : fields.Error);
            if (!fields.Error.Overlaps(fields.Stack)) title.Add(" ", TakeLine(text.Bytes), TitleLengthMax / 2);
        }

        if (trace.IsComplete) return trace.Identify(0, ref identity, title);

        using var message = PlainText.Unescape(fields.Message);
        using var path = PlainText.Unescape(fields.Path);
        var hash = 0UL;
        if (fields.IsRequest && !StackSummary.Read(message.Bytes).IsComplete)
        {
            identity.Family = RequestLine.GetGatewayFamily(fields.Status);
            hash = RequestLine.Identify(fields.Method, path.Bytes, fields.Status, title);
        }
        else if (!message.Bytes.IsEmpty)
        {
            hash = OfText(message.Bytes, nesting + 1, ref identity, title);
            if (!identity.HasTrace) IdentifyByTemplate(fields.Text, ref identity);
            if (!identity.HasTrace && fields.Status >= 400) identity.Wording.Add((ulong)fields.Status);
        }
        else if (fields.Type.IsEmpty && fields.Error.IsEmpty && !trace.IsFound)
        {
            title?.Add("", fields.Text);
            return fields.NamesHash;
        }

        var unused = default(ErrorIdentity);
        if (identity.Family != 0)
            identity.Family = AddCause(identity.Family, fields, message.Bytes, trace, ref unused, null);
        return AddCause(hash, fields, message.Bytes, trace, ref identity, title);
    }

    /// <summary>Computes the family from the message template that .NET writes beside the message. Serilog needs no
    /// such step, because its template is read as the message.</summary>
    private static void IdentifyByTemplate(ReadOnlySpan<byte> record, ref ErrorIdentity identity)
    {
        using var template = PlainText.Unescape(ErrorFields.FindString(record, "\"{OriginalFormat}\":"u8));
        // Skip a template with a placeholder such as {Message}, because it is the same for all causes.
        if (template.Bytes.IsEmpty || template.Bytes.IndexOf("essage}"u8) >= 0) return;
        var unused = default(Wording);
        identity.Family = MessageWords.Hash(0, template.Bytes, ref unused);
    }

    /// <summary>Adds the type, text and frames of the error that a record reports.</summary>
    private static ulong AddCause(
        ulong hash, in ErrorFields fields, ReadOnlySpan<byte> message, in StackSummary trace,
        ref ErrorIdentity identity, ErrorTitle? title)
    {
        using var error = PlainText.Unescape(fields.Error);
        if (!fields.Type.IsEmpty)
        {
            using var type = PlainText.Unescape(fields.Type);
            title?.Add(": ", type.Bytes);
            var name = type.Bytes[(type.Bytes.LastIndexOf((byte)'\\') + 1)..];
            hash = MessageWords.Hash(hash, name, ref identity.Wording);
        }

        var cause = TakeLine(error.Bytes);
        identity.HasCause |= !cause.IsEmpty && !StackTraces.OpensTraceback(cause);
        if (!cause.IsEmpty && !cause.SequenceEqual(message))
        {
            title?.Add(": ", cause);
            hash = MessageWords.Hash(hash, cause, ref identity.Wording);
        }

        return trace.IsFound ? trace.Identify(hash, ref identity, title) : hash;
    }

    /// <summary>Whether the entry's line breaks are escaped. rsyslog escapes all line breaks, and Apache escapes those
    /// in PHP's traces.</summary>
    private static bool IsFolded(ReadOnlySpan<byte> entry) =>
        !entry.Contains((byte)'\n') && (entry.IndexOf("#012"u8) > 0 || entry.IndexOf(@"\nStack trace:\n"u8) > 0);

    private static ReadOnlySpan<byte> TakeLine(ReadOnlySpan<byte> text)
    {
        var length = text.IndexOfAny((byte)'\n', (byte)'\r');
        return length < 0 ? text : text[..length];
    }
}
