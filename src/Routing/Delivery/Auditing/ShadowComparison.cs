using System.Buffers;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>Compares the lines that Weir would push with the lines that an endpoint received from another agent, which
/// reads the same sources.</summary>
/// <param name="tenant">The tenant to query; empty for the endpoint's default tenant.</param>
/// <param name="from">Unix nanoseconds. Both agents have read all lines from this time until
/// <paramref name="to"/>.</param>
/// <param name="tolerance">The allowed difference between timestamps, in nanoseconds. It is needed because a line
/// without its own timestamp gets the time at which it was read.</param>
public sealed class ShadowComparison(ILogQuery query, string tenant, long from, long to, long tolerance)
{
    /// <summary>The most unsuccessful searches, per stream, for a missing line in other streams. Each search costs one
    /// query per label.</summary>
    private const int SearchesMax = 3;

    private const int PageLines = 1000;
    private const int LinesMax = 100_000;
    private const int AnswerBytesMax = 64 * 1024 * 1024;

    /// <summary>The largest offset of a timestamp that was parsed in another time zone.</summary>
    private const long ZoneNanoseconds = 15 * StreamCount.HourNanoseconds;

    /// <summary>A smaller time difference is attributed to the read delay of a busy host, and never to the
    /// configuration.</summary>
    private const long DelayNanoseconds = 60 * UnixNanoseconds.PerSecond;

    private string _problem = "";

    /// <param name="streams">The entries that Weir would send, by their stream's labels in Loki's format.</param>
    /// <param name="others">A selector for everything that the other agent sends. If it is empty, only the streams in
    /// <paramref name="streams"/> are queried.</param>
    public async ValueTask<ShadowResult> CompareAsync(
        IReadOnlyDictionary<string, IReadOnlyList<ShadowEntry>> streams, string others, CancellationToken cancel)
    {
        var findings = new List<ShadowFinding>();
        foreach (var (labels, entries) in streams.OrderBy(stream => stream.Key, StringComparer.Ordinal))
        {
            if (DoubtfulStream.Parse(Encoding.UTF8.GetBytes(labels)) is { } stream)
                await CompareAsync(labels, stream, entries, findings, cancel);
            if (_problem.Length > 0) break;
        }

        if (others.Length > 0)
        {
            var sent = await ReadAsync(others, from, to, cancel);
            foreach (var stream in sent.GroupBy(one => TextOf(OwnOf(one.Labels))))
                if (!streams.ContainsKey(stream.Key))
                    findings.Add(new ShadowFinding(
                        ShadowDifference.Surplus, stream.Key, stream.Count(), stream.First().Entry.Line, ""));
        }

        // A stream that is already reported as having different labels is not reported again as a surplus.
        var counterparts = findings.Where(one => one.Difference == ShadowDifference.Labels)
            .Select(one => one.Stored).ToHashSet(StringComparer.Ordinal);
        findings.RemoveAll(one => one.Difference == ShadowDifference.Surplus && counterparts.Contains(one.Stream));
        return new ShadowResult(findings, _problem);
    }

    private async ValueTask CompareAsync(
        string labels, DoubtfulStream stream, IReadOnlyList<ShadowEntry> entries, List<ShadowFinding> findings,
        CancellationToken cancel)
    {
        var all = await ReadAsync(stream, entries, shift: 0, cancel);
        var stored = all.ToList();
        var lacking = Match(entries, stored, shift: 0, entry => entry.Line);
        var partners = all.Except(stored).Select(entry => entry.Timestamp).ToList();
        // Stored lines that are older or newer than all matched lines were read before or after the comparison.
        if (partners.Count > 0)
            stored.RemoveAll(entry => entry.Timestamp < partners.Min() || entry.Timestamp > partners.Max());
        var searched = new List<ShadowEntry>(); // missing lines that were not found elsewhere
        while (lacking.Count > 0 && searched.Count < SearchesMax && _problem.Length == 0)
        {
            // Spread the searches over the missing lines.
            var sought = lacking[searched.Count * (lacking.Count - 1) / SearchesMax];
            if (await FindAsync(stream, sought, cancel) is not { } found)
            {
                searched.Add(sought);
                lacking.Remove(sought);
                continue;
            }

            var shift = found.Timestamp - sought.Timestamp;
            if (Math.Abs(shift) <= tolerance) shift = 0;
            var left = Match(
                lacking, await ReadAsync(found.Stream, lacking, shift, cancel), shift, entry => entry.Line);
            var hasOther = !stream.IsShownAs(found.Stream.Labels);
            // Remove the shifted lines from stored, so that they are not reported as a surplus.
            if (!hasOther) _ = Match(lacking, stored, shift, entry => entry.Line);
            if (hasOther || Math.Abs(shift) >= DelayNanoseconds)
            {
                Add(findings, new ShadowFinding(
                    hasOther ? ShadowDifference.Labels : ShadowDifference.Time, labels,
                    Math.Max(lacking.Count - left.Count, 1), sought.Line,
                    hasOther ? TextOf(found.Stream.Labels)
                        : TimeSpan.FromSeconds(shift / UnixNanoseconds.PerSecond).ToString()));
            }

            if (left.Count == lacking.Count) left.Remove(sought);
            lacking = left;
        }

        lacking.AddRange(searched);
        AddRest(labels, lacking, stored, partners.Count > 0, findings);
    }

    /// <summary>Adds a finding, or adds its line count to an earlier finding with the same difference. One difference
    /// can be found several times, because each search finds only the lines that were read with about the same
    /// delay.</summary>
    private static void Add(List<ShadowFinding> findings, ShadowFinding found)
    {
        var same = findings.FindIndex(one =>
            (one.Difference, one.Stream, one.Stored) == (found.Difference, found.Stream, found.Stored));
        if (same < 0) findings.Add(found);
        else findings[same] = findings[same] with { Lines = findings[same].Lines + found.Lines };
    }

    /// <summary>Reports the unmatched lines. An unmatched line on each side at the same time counts as one line whose
    /// text differs.</summary>
    /// <param name="hasPartners">Whether some lines matched. If none did, it is unknown which lines of
    /// <paramref name="stored"/> were read before or after the comparison, so no surplus is reported.</param>
    private void AddRest(
        string labels, List<ShadowEntry> lacking, List<ShadowEntry> stored, bool hasPartners,
        List<ShadowFinding> findings)
    {
        var rest = stored.ToList();
        var alone = Match(lacking, rest, shift: 0, _ => "");
        if (lacking.Count > alone.Count)
        {
            var changed = lacking.Except(alone).First();
            findings.Add(new ShadowFinding(
                ShadowDifference.Text, labels, lacking.Count - alone.Count, changed.Line,
                stored.MinBy(entry => Math.Abs(entry.Timestamp - changed.Timestamp)).Line));
        }

        if (alone.Count > 0)
            findings.Add(new ShadowFinding(ShadowDifference.Lacking, labels, alone.Count, alone[0].Line, ""));
        if (!hasPartners) return;
        var surplus = rest.Where(entry => entry.Timestamp >= from && entry.Timestamp <= to).ToList();
        if (surplus.Count > 0)
            findings.Add(new ShadowFinding(ShadowDifference.Surplus, labels, surplus.Count, surplus[0].Line, ""));
    }

    /// <summary>Matches entries with stored entries that have the same <paramref name="likeness"/> and about the same
    /// time, and removes the matches from <paramref name="stored"/>.</summary>
    /// <returns>The entries without a match.</returns>
    private List<ShadowEntry> Match(
        IReadOnlyList<ShadowEntry> entries, List<ShadowEntry> stored, long shift, Func<ShadowEntry, string> likeness)
    {
        var free = stored.GroupBy(likeness, StringComparer.Ordinal).ToDictionary(
            line => line.Key, line => new Queue<ShadowEntry>(line.OrderBy(entry => entry.Timestamp)),
            StringComparer.Ordinal);
        var (alone, passed) = (new List<ShadowEntry>(), new List<ShadowEntry>());
        foreach (var entry in entries.OrderBy(entry => entry.Timestamp))
        {
            var (equal, time) = (free.GetValueOrDefault(likeness(entry)), entry.Timestamp + shift);
            // Entries are sorted, so a stored line that is too old for this entry is also too old for all later ones.
            while (equal?.TryPeek(out var old) == true && old.Timestamp < time - tolerance) passed.Add(equal.Dequeue());
            if (equal?.TryPeek(out var next) == true && next.Timestamp <= time + tolerance) equal.Dequeue();
            else alone.Add(entry);
        }

        stored.Clear();
        stored.AddRange(passed.Concat(free.Values.SelectMany(left => left)).OrderBy(entry => entry.Timestamp));
        return alone;
    }

    /// <summary>Searches the endpoint for a missing line: in every stream that shares a label with the line's stream,
    /// and up to 15 hours from its timestamp, in case that was parsed in another time zone.</summary>
    private async ValueTask<(DoubtfulStream Stream, long Timestamp)?> FindAsync(
        DoubtfulStream stream, ShadowEntry entry, CancellationToken cancel)
    {
        var filter = new ArrayBufferWriter<byte>();
        LabelText.WriteQuoted(entry.Line, filter);
        foreach (var (name, value) in stream.Labels)
        {
            var one = new DoubtfulStream(new Dictionary<string, string> { [name] = value });
            var selector = $"{StreamSelectors.Of([one])[0].Selector} |= {Encoding.UTF8.GetString(filter.WrittenSpan)}";
            var (best, distance) = (((DoubtfulStream, long)?)null, long.MaxValue);
            var found = await ReadAsync(
                selector, entry.Timestamp - ZoneNanoseconds, entry.Timestamp + ZoneNanoseconds, cancel);
            foreach (var (labels, stored) in found)
            {
                if (stored.Line != entry.Line) continue;
                var away = Math.Abs(stored.Timestamp - entry.Timestamp);
                // The line's own stream was compared already, so a match in it counts only at another time.
                if (away >= distance || (away <= tolerance && stream.IsShownAs(labels))) continue;
                (best, distance) = ((new DoubtfulStream(OwnOf(labels)), stored.Timestamp), away);
            }

            if (best is not null) return best;
        }

        return null;
    }

    private async ValueTask<List<ShadowEntry>> ReadAsync(
        DoubtfulStream stream, IReadOnlyList<ShadowEntry> like, long shift, CancellationToken cancel)
    {
        var (first, last) = (like.Min(entry => entry.Timestamp), like.Max(entry => entry.Timestamp));
        var found = await ReadAsync(
            StreamSelectors.Of([stream])[0].Selector,
            Math.Min(first, shift == 0 ? from : first) + shift - tolerance,
            Math.Max(last, shift == 0 ? to : last) + shift + tolerance + 1, cancel);
        return [.. found.Where(one => stream.IsShownAs(one.Labels)).Select(one => one.Entry)];
    }

    private async ValueTask<List<(IReadOnlyDictionary<string, string> Labels, ShadowEntry Entry)>> ReadAsync(
        string selector, long first, long end, CancellationToken cancel)
    {
        var entries = new List<(IReadOnlyDictionary<string, string>, ShadowEntry)>();
        // Pages overlap: each begins at the last timestamp of the previous one.
        var seen = new HashSet<(string, ShadowEntry)>();
        while (entries.Count < LinesMax)
        {
            var answer = await query.QueryAsync(
                new LogPageQuery(selector, first, end, PageLines, AnswerBytesMax), tenant, cancel);
            if (answer.Status != 200 || StoredEntries.Read(answer.Body) is not { } page)
            {
                _problem = answer.Outcome != QueryOutcome.Answered ? answer.Detail
                    : $"the endpoint returned {answer.Status}: {answer.Detail.Trim()}";
                return entries;
            }

            foreach (var stream in page.Streams)
            {
                var name = TextOf(stream.Labels);
                foreach (var entry in stream.Entries.Select(entry => new ShadowEntry(entry.Timestamp, entry.Line)))
                    if (seen.Add((name, entry))) entries.Add((stream.Labels, entry));
            }

            if (page.Count < PageLines || page.Until <= first) return entries;
            first = page.Until;
        }

        return entries;
    }

    /// <summary>Returns the labels without those that Loki adds itself.</summary>
    private static Dictionary<string, string> OwnOf(IReadOnlyDictionary<string, string> labels) => labels
        .Where(label => !LokiLabels.IsAdded(
            label.Key, label.Value, labels.Where(other => other.Key != label.Key).Select(other => other.Value)))
        .ToDictionary(StringComparer.Ordinal);

    private static string TextOf(IReadOnlyDictionary<string, string> labels)
    {
        var text = new ArrayBufferWriter<byte>();
        LabelText.Write([.. labels.OrderBy(label => label.Key, StringComparer.Ordinal)
            .Select(label => new Label(label.Key, label.Value))], text);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }
}
