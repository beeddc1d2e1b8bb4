using System.Buffers;
using System.Globalization;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <param name="Refused">Entries that were certainly rejected.</param>
/// <param name="Stored">Entries that were certainly stored.</param>
/// <param name="IsWhole">Whether the response proves that no other entry is invalid.</param>
internal readonly record struct NamedEntries(int[] Refused, int[] Stored, bool IsWhole)
{
    /// <summary>The entries of the named streams; null unless the text shows that no other stream is invalid.</summary>
    public int[]? Suspects { get; init; }
}

/// <summary>An ingester's rejection of entries as too far behind.</summary>
/// <param name="Stream">The entries of the stream that the response names.</param>
/// <param name="Rejected">The entries that the ingester has certainly rejected.</param>
/// <param name="IsExact">Whether the stream's other entries are known to be stored.</param>
internal sealed record BehindEntries(int[] Stream, int[] Rejected, bool IsExact, long OldestAccepted);

/// <summary>Parses Loki's response to find out which entries it rejected.</summary>
/// <remarks>A distributor rejects entries and streams for each <see cref="ValidationError"/>, and stores the others. It
/// groups equal errors and lists each group with its count: <c>2 errors like: …; 1 errors like: …</c>. If the counts
/// add up, the text lists all invalid entries. An ingester's error is about one stream, and replaces all other
/// errors.</remarks>
internal static class RefusalText
{
    private const string ManyErrors = " errors like: ";
    private const string Oldest = "oldest acceptable timestamp is: ";
    private const string TooOld = "timestamp too old";
    private const long Second = 1_000_000_000;

    // A longer response may be truncated (at 1,024 characters or more), and then names only some of the rejections.
    private const int UncutLengthMax = 1000;
    private const int CutLength = 1024;

    private static readonly SearchValues<char> AfterTime = SearchValues.Create(" ,;'\n)");

    /// <summary>Finds the entries of a part that a 400 response names.</summary>
    /// <param name="complete">The <see cref="PushAnswer.LongDetail"/> after <see cref="Condense"/>.</param>
    /// <param name="isOtlp">True for OTLP, where Loki has chosen the labels, so that one name can stand for several of
    /// the expected streams.</param>
    public static NamedEntries Find(
        string detail, PushEntries entries, int[] part, string? complete = null, bool isOtlp = false)
    {
        var namesAllStreams = complete is not null || detail.Length <= UncutLengthMax;
        var streams = new SentStreams(entries, part);
        var isAmbiguous = false;
        var stated = 0L;
        HashSet<int> certain = [], counted = [], examined = [], overLimit = [];
        foreach (var (text, errors) in Groups(complete ?? detail))
        {
            var error = ValidationError.Read(text);
            var stream = isOtlp ? streams.FindPossible(error.Stream) : streams.Find(error.Stream);
            if (error.Kind == ValidationKind.Unknown || stream.Length == 0)
            {
                namesAllStreams = false;
                continue;
            }

            var (matching, _) = entries.Separate(stream, error.Rejects);
            if (error.IsCertain) certain.UnionWith(matching);
            examined.UnionWith(stream); // Loki has validated this stream's entries, so the stream is not blocked.
            if (error.Kind == ValidationKind.Labels)
            {
                // For label errors, Loki reports a number of streams, not of entries. If several OTLP streams could
                // match the error, that number cannot tell which entries were rejected.
                isAmbiguous |= isOtlp && stream.Length != streams.Find(error.Stream).Length;
                continue;
            }

            // Over OTLP, the error can be about entries of any stream of the request, because Loki may take labels from
            // scope or record attributes too.
            if (isOtlp) overLimit.UnionWith(entries.Separate(part, error.Rejects).Matching);
            stated += errors;
            counted.UnionWith(matching);
            if (error.Kind != ValidationKind.TooOld) continue;

            // Loki's cutoff is rounded down to the second, so use its error count to select the oldest entries.
            var (near, _) = entries.Separate(stream, entry => entry.Timestamp < error.Limit + Second);
            counted.UnionWith(near.OrderBy(place => entries[place].Timestamp).Take((int)errors));
        }

        if (!namesAllStreams) return new NamedEntries([.. certain.Order()], [], IsWhole: false);
        if (isAmbiguous || stated != counted.Count || certain.Count + counted.Count == 0)
        {
            int[] suspects = [.. examined.Union(overLimit).Order()];
            return new NamedEntries([.. certain.Order()], [], IsWhole: false) { Suspects = suspects };
        }

        certain.UnionWith(counted);
        return new NamedEntries([.. certain.Order()], [.. examined.Except(certain).Order()], IsWhole: true);
    }

    /// <returns>The oldest timestamp that Loki accepts, if the text rejects an entry for its age.</returns>
    public static long? FindCutoff(string text) =>
        text.Contains(TooOld, StringComparison.Ordinal) ? TimeAfter(text, Oldest) : null;

    /// <returns>The longest line that Loki accepts, if the text rejects a line for its length.</returns>
    public static int? FindLineLimit(string text)
    {
        var words = Rejections.LabelValue().Replace(text, "");
        if (!words.Contains("max entry size", StringComparison.OrdinalIgnoreCase)) return null;
        var limit = NumberAfter(words, "entry size '");
        return limit <= int.MaxValue ? (int)limit : null;
    }

    public static bool IsAboutMetadata(string text) =>
        Rejections.LabelValue().Replace(text, "").Contains("structured metadata", StringComparison.Ordinal);

    /// <summary>Merges the error groups of each stream and kind, because Loki lists a separate group for each second or
    /// size that it rejects.</summary>
    /// <returns>The condensed response. It has a <see cref="PushAnswer.LongDetail"/> only if that is a complete list of
    /// errors.</returns>
    public static PushAnswer Condense(in PushAnswer answer)
    {
        var text = answer.LongDetail ?? answer.Detail;
        var mayBeCut = text.Length > UncutLengthMax && (text.Length == CutLength || !ValidationError.HasEnding(text));
        if (answer.Status != 400 || mayBeCut) return answer with { LongDetail = null };
        if (!text.Contains(ManyErrors, StringComparison.Ordinal)) return answer with { LongDetail = text };

        // Keep the error with the lowest limit of each group. A "too new" error names only the rejected timestamp, so
        // the earliest of those serves as the limit.
        var groups =
            from listed in Groups(text)
            let error = ValidationError.Read(listed.Text)
            group (listed.Text, listed.Errors, error.Limit)
                by error.Kind == ValidationKind.Unknown ? listed.Text : $"{error.Kind}{error.Stream}" into alike
            let first = alike.MinBy(member => member.Limit).Text.TrimEnd(';', ' ', '\n')
            select $"{alike.Sum(member => (decimal)member.Errors)}{ManyErrors}{first}";
        text = string.Join("; ", groups);
        return answer with { Detail = FaultText.Cut(text, PushAnswer.DetailMax), LongDetail = text };
    }

    /// <summary>Loki's 429 for the stream limit names one stream that it did not create. Returns the indices of that
    /// stream's entries, or none if the text names no stream of this request.</summary>
    public static int[] FindNewStream(string detail, PushEntries entries, int[] part) =>
        AnswerText.Between(detail, "create stream {", "}, reduce") is { } labels
            ? new SentStreams(entries, part).Find($"{{{labels}}}") : [];

    /// <summary>Parses an ingester's "too far behind" error, which ends with <c>total ignored: 2 out of 5 for stream:
    /// {…}</c>.</summary>
    /// <param name="isOneElement">True if the request has one stream element, so that Loki has compared all its entries
    /// with the same limit.</param>
    /// <returns>Null if the text is another error, or names none of these streams.</returns>
    public static BehindEntries? FindBehind(string detail, PushEntries entries, int[] part, bool isOneElement)
    {
        const string ForStream = " for stream: ";
        if (Rejections.Classify(detail) != RejectionFaults.TooFarBehind) return null;
        var at = detail.IndexOf(ForStream, StringComparison.Ordinal);
        var name = at < 0 ? null : detail[(at + ForStream.Length)..].Trim();
        var stream = isOneElement ? part : new SentStreams(entries, part).Find(name);
        if (stream.Length == 0 || TimeAfter(detail, Oldest) is not { } oldest) return null;
        if (stream.Length == 1) return new BehindEntries(stream, stream, IsExact: true, oldest);
        // If Loki has sharded the stream, the rejected entries are unknown, because each shard has its own limit.
        if (name is null || name.Contains(AnswerText.StreamShardLabel, StringComparison.Ordinal))
            return new BehindEntries(stream, [], IsExact: false, oldest);

        // Loki rounds its limit down to the second, so use its count of ignored entries to select the oldest ones.
        var ignored = NumberAfter(detail, "total ignored: ") ?? 0;
        var unseen = stream.Length - (NumberAfter(detail, " out of ") ?? 0);
        var (behind, _) = entries.Separate(stream, entry => entry.Timestamp < oldest);
        var (near, _) = entries.Separate(stream, entry => entry.Timestamp < oldest + Second);
        if (unseen == 0 && ignored >= behind.Length && ignored <= near.Length)
        {
            var rejected = near.OrderBy(place => entries[place].Timestamp).Take((int)ignored);
            return new BehindEntries(stream, [.. rejected.Order()], IsExact: true, oldest);
        }

        // The ingester's total leaves out entries in other stream elements, and those that the distributor rejected.
        var isExact = isOneElement && behind.Length == ignored + unseen;
        return new BehindEntries(stream, isOneElement || behind.Length == ignored ? behind : [], isExact, oldest);
    }

    /// <summary>Splits a response into its error groups, each with its count. A text without groups counts as one
    /// error. Older versions of Loki report only the last of several errors, which shows when the counts do not add
    /// up.</summary>
    private static IEnumerable<(string Text, long Errors)> Groups(string detail)
    {
        var at = detail.IndexOf(ManyErrors, StringComparison.Ordinal);
        if (at < 0) yield return (detail, 1);
        while (at >= 0)
        {
            var start = at + ManyErrors.Length;
            var next = detail.IndexOf(ManyErrors, start, StringComparison.Ordinal);
            yield return (detail[start..(next < 0 ? detail.Length : DigitsBefore(detail, next))],
                long.TryParse(detail.AsSpan(DigitsBefore(detail, at)..at), CultureInfo.InvariantCulture,
                    out var errors) ? errors : 0);
            at = next;
        }
    }

    private static int DigitsBefore(string text, int end)
    {
        while (end > 0 && char.IsAsciiDigit(text[end - 1])) end--;
        return end;
    }

    public static long? NumberAfter(string detail, string word)
    {
        var at = detail.IndexOf(word, StringComparison.Ordinal);
        if (at < 0) return null;
        var text = detail.AsSpan(at + word.Length);
        var end = text.IndexOfAnyExceptInRange('0', '9');
        return long.TryParse(end < 0 ? text : text[..end], CultureInfo.InvariantCulture, out var number)
            ? number : null;
    }

    /// <summary>Parses the time that follows a word, in Loki's format: RFC 3339 to the second.</summary>
    public static long? TimeAfter(string detail, string word)
    {
        var at = detail.IndexOf(word, StringComparison.Ordinal);
        if (at < 0) return null;
        var text = detail.AsSpan(at + word.Length);
        var end = text.IndexOfAny(AfterTime);
        if (end >= 0) text = text[..end];
        return DateTimeOffset.TryParse(
            text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? UnixNanoseconds.Of(time) : null;
    }
}
