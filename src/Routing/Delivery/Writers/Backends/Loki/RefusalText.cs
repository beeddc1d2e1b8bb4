using System.Buffers;
using System.Globalization;
using System.Text;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Answers;
using Weir.Routing.Delivery.Writers.Backends.Loki.Lookups;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Backends.Loki;

/// <param name="Refused">Entries that were refused for sure.</param>
/// <param name="Stored">Entries that were stored for sure.</param>
/// <param name="IsWhole">No other entry is invalid.</param>
internal readonly record struct NamedEntries(int[] Refused, int[] Stored, bool IsWhole);

/// <summary>An ingester's rejection of entries as too far behind.</summary>
/// <param name="Stream">The entries of the stream that it names.</param>
/// <param name="Rejected">Those that it has certainly rejected.</param>
/// <param name="IsExact">It has stored the stream's other entries.</param>
internal sealed record BehindEntries(int[] Stream, int[] Rejected, bool IsExact, long OldestAccepted);

/// <summary>Reads from Loki's answer which entries it refused.</summary>
/// <remarks>
/// A distributor refuses an entry that is too old, too new or too long, and a stream whose labels break a limit. It
/// groups equal texts, says how many there are of each, and puts the groups in a row: <c>2 errors like: …; 1 errors
/// like: …</c>. Where the numbers add up, the text lists all invalid entries. An ingester's text is about one stream,
/// and takes the place of all others.
/// </remarks>
internal static class RefusalText
{
    private const string ManyErrors = " errors like: ";
    private const string Oldest = "oldest acceptable timestamp is: ";
    private const string TooOld = "timestamp too old";
    private const long Second = 1_000_000_000;

    // Loki cuts its text at 1,024 characters: what is nearly as long may name only some of the refusals.
    private const int DetailMax = 1000;

    private static readonly SearchValues<char> AfterTime = SearchValues.Create(" ,;'\n)");
    private static readonly string[] LabelWords = ["label name too long", "label value too long", "label names; limit"];

    /// <summary>Finds what a 400 names among the entries of a part.</summary>
    public static NamedEntries Find(string detail, PushEntries entries, int[] part)
    {
        var isWhole = detail.Length <= DetailMax;
        var stated = 0L;
        HashSet<int> certain = [], counted = [], examined = [];
        foreach (var (text, errors) in Groups(detail))
        {
            var stream = FindStream(StreamIn(text), entries, part);
            if (stream.Length > 0 && AnswerText.HasAny(text, LabelWords)) certain.UnionWith(stream);
            else if (stream.Length > 0 && RuleOf(text) is var (isRefused, isCertain))
            {
                var (matching, _) = entries.Separate(stream, isRefused);
                // The cutoff is rounded down to the second, so the count tells where it is within that second.
                var cutoff = FindCutoff(text);
                var (near, _) = entries.Separate(stream, entry => entry.Timestamp < cutoff + Second);
                counted.UnionWith(near.OrderBy(place => entries[place].Timestamp).Take((int)errors));
                stated += errors;
                counted.UnionWith(matching);
                if (isCertain) certain.UnionWith(matching);
                examined.UnionWith(stream); // Loki looks at the entries of a stream only when it is not blocked
            }
            else isWhole = false;
        }

        if (!isWhole || stated != counted.Count || certain.Count + counted.Count == 0)
            return new NamedEntries([.. certain.Order()], [], IsWhole: false);
        certain.UnionWith(counted);
        return new NamedEntries([.. certain.Order()], [.. examined.Except(certain).Order()], IsWhole: true);
    }

    /// <returns>The oldest timestamp that Loki accepts, if the text rejects an entry for its age.</returns>
    public static long? FindCutoff(string text) =>
        text.Contains(TooOld, StringComparison.Ordinal) ? TimeAfter(text, Oldest) : null;

    /// <summary>Loki lists a group for each second that is too old. This joins those of each stream, so that the text
    /// of a large request is still complete.</summary>
    public static PushAnswer Condense(in PushAnswer answer)
    {
        var whole = answer.LongDetail ?? answer.Detail;
        if (answer.Status != 400 || !whole.Contains(ManyErrors, StringComparison.Ordinal) || FindCutoff(whole) is null)
            return answer with { LongDetail = null };

        var groups = Groups(whole)
            .GroupBy(group => FindCutoff(group.Text) is null ? group.Text : StreamIn(group.Text) ?? group.Text)
            .Select(alike => $"{alike.Sum(group => (decimal)group.Errors)}{ManyErrors}{alike.First().Text}");
        var text = string.Join("; ", groups.Select(group => group.TrimEnd(';', ' ', '\n')));
        return answer with { Detail = FaultText.Cut(text, PushAnswer.DetailMax), LongDetail = null };
    }

    /// <summary>The entries of the stream that a 429 for the stream limit names.</summary>
    public static int[] FindNewStream(string detail, PushEntries entries, int[] part) =>
        AnswerText.Between(detail, "create stream {", "}, reduce") is { } labels
            ? FindStream($"{{{labels}}}", entries, part) : [];

    /// <summary>The text ends with <c>total ignored: 2 out of 5 for stream: {…}</c>.</summary>
    /// <param name="isOneElement">Loki has compared all entries of the stream with the same limit.</param>
    /// <returns>Null for another text, and if it names none of these streams.</returns>
    public static BehindEntries? FindBehind(string detail, PushEntries entries, int[] part, bool isOneElement)
    {
        const string ForStream = " for stream: ";
        if (Rejections.Classify(detail) != RejectionFaults.TooFarBehind) return null;
        var at = detail.IndexOf(ForStream, StringComparison.Ordinal);
        var name = at < 0 ? null : detail[(at + ForStream.Length)..].Trim();
        var stream = isOneElement ? part : FindStream(name, entries, part);
        if (stream.Length == 0 || TimeAfter(detail, Oldest) is not { } oldest) return null;
        // Each shard has its own limit.
        if (name is null || name.Contains(AnswerText.StreamShardLabel, StringComparison.Ordinal))
            return new BehindEntries(stream, [], IsExact: false, oldest);

        // The limit is cut to the second, so the count tells where it is within that second.
        var ignored = NumberAfter(detail, "total ignored: ") ?? 0;
        var unseen = stream.Length - (NumberAfter(detail, " out of ") ?? 0);
        var (behind, _) = entries.Separate(stream, entry => entry.Timestamp < oldest);
        var (near, _) = entries.Separate(stream, entry => entry.Timestamp < oldest + Second);
        if (unseen == 0 && ignored >= behind.Length && ignored <= near.Length)
        {
            var rejected = near.OrderBy(place => entries[place].Timestamp).Take((int)ignored);
            return new BehindEntries(stream, [.. rejected.Order()], IsExact: true, oldest);
        }

        // The ingester has not seen the entries of other elements, or those that the distributor has refused.
        var isExact = isOneElement && behind.Length == ignored + unseen;
        return new BehindEntries(stream, isOneElement || behind.Length == ignored ? behind : [], isExact, oldest);
    }

    /// <param name="name">As Loki writes it, with the labels that it adds.</param>
    private static int[] FindStream(string? name, PushEntries entries, int[] part)
    {
        if (name is null) return [];
        var named = Parse(name)?.Labels;
        var more = new Dictionary<string, string>(StringComparer.Ordinal);
        bool IsNamed(string stream) => stream == name
            || (named is not null && Parse(stream) is { } ours && ours.IsNamedBy(named, more) && more.Count == 0);
        return [.. entries.ByStream(part).Where(one => IsNamed(entries[one[0]].Stream)).SelectMany(one => one).Order()];
    }

    private static DoubtfulStream? Parse(string stream) => DoubtfulStream.Parse(Encoding.UTF8.GetBytes(stream));

    /// <summary>The texts of the groups, and how many errors each stands for. A text by itself is one error; older
    /// Lokis give only the last one of several, which the numbers then show.</summary>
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

    /// <returns>Also whether the rule never takes in an entry that was stored.</returns>
    private static (Func<PushEntry, bool> IsRefused, bool IsCertain)? RuleOf(string text)
    {
        if (FindCutoff(text) is { } oldest) return (entry => entry.Timestamp < oldest, true);
        // The time is the entry's own, to the second: earlier ones of that second may have been taken.
        if (TimeAfter(text, "timestamp too new: ") is { } tooNew) return (entry => entry.Timestamp >= tooNew, false);
        if (NumberAfter(text, "ax entry size '") is { } longest) return (entry => entry.LineBytes > longest, true);
        return null;
    }

    private static string? StreamIn(string text)
    {
        const string Start = "stream '{";
        // Two streams named: the text speaks of more than one refusal.
        return text.AsSpan().Count(Start) == 1 && AnswerText.Between(text, Start, "}'") is { } labels
            ? $"{{{labels}}}" : null;
    }

    private static long? NumberAfter(string detail, string word)
    {
        var at = detail.IndexOf(word, StringComparison.Ordinal);
        if (at < 0) return null;
        var text = detail.AsSpan(at + word.Length);
        var end = text.IndexOfAnyExceptInRange('0', '9');
        return long.TryParse(end < 0 ? text : text[..end], CultureInfo.InvariantCulture, out var number)
            ? number : null;
    }

    /// <summary>A time as Loki writes it, RFC 3339 to the second.</summary>
    private static long? TimeAfter(string detail, string word)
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
