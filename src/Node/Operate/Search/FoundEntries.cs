using System.Text;
using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Search;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Operate.Search;

/// <summary>An entry that was joined from stored lines.</summary>
/// <param name="before">The timestamp of the source's previous line, or <c>long.MinValue</c> if none was
/// fetched.</param>
internal sealed class JoinedEntry(FleetSource source, FoundLine first, long before)
{
    /// <summary>The entry's first line as it is stored, before any stage of the query has changed it.</summary>
    public FoundLine First => first;

    public (string Node, string Tenant, ulong Id) Key { get; } = (
        source.Node, source.Tenant,
        EntrySource.GetEntryId(source.Key, first.Timestamp, Encoding.UTF8.GetBytes(first.Text)));

    /// <summary>The entry's lines, oldest first.</summary>
    public List<(FoundLine Line, bool IsMatch)> Lines { get; } = [];

    public LineLevel Level { get; set; }

    /// <summary>The timestamp of the source's next line, or <c>long.MaxValue</c> if none was fetched.</summary>
    public long After { get; set; } = long.MaxValue;

    /// <summary>Whether the entry may have more lines beyond <paramref name="edge"/>, the time at which the fetched
    /// lines end.</summary>
    public bool MayCross(long edge, bool isForward) => isForward
        ? After >= edge && edge - Lines[^1].Line.Timestamp <= EntryReader.PauseMax
        : first.Timestamp <= edge || (before <= edge && first.Timestamp - edge <= EntryReader.PauseMax
            && !EntryJoiner.BeginsEntry(Encoding.UTF8.GetBytes(first.Text)));

    /// <summary>The first line carries the entry's level and exception.</summary>
    public IEnumerable<LineAnswer> Describe(string nodeName)
    {
        var id = EntrySource.FormatId(Key.Id);
        var text = string.Join('\n', Lines.Select(one => one.Line.Text));
        var exception = StackSummary.QuoteException(Encoding.UTF8.GetBytes(text));
        return Lines.Select((one, i) =>
            LineAnswer.Of(i == 0 ? one.Line with { Level = Level } : one.Line, nodeName) with
            {
                Entry = id, IsContext = !one.IsMatch, Exception = i == 0 ? exception : null,
            });
    }
}

/// <summary>Joins matches and the lines around them into entries.</summary>
internal static class FoundEntries
{
    /// <param name="matches">The matches in the order of the search. The neighbours have the same order.</param>
    /// <returns>The entry of each match.</returns>
    public static JoinedEntry[] Join(List<FoundLine> matches, IEnumerable<FoundLine> neighbours, bool isForward)
    {
        var entries = new JoinedEntry[matches.Count];
        var near = (isForward ? neighbours : neighbours.Reverse()).ToLookup(FleetSource.Of);
        var numbers = Enumerable.Range(0, matches.Count);
        if (!isForward) numbers = numbers.Reverse();
        foreach (var own in numbers.GroupBy(number => FleetSource.Of(matches[number])))
        {
            var reader = default(EntryReader);
            JoinedEntry? entry = null;
            foreach (var (stored, number) in Pair(matches, own, [.. near[own.Key]]))
            {
                var text = Encoding.UTF8.GetBytes(stored.Text);
                var level = reader.Read(stored.Timestamp, GetStatedLevel(stored), [], text);
                if (entry is null || !reader.Continues)
                {
                    entry?.After = stored.Timestamp;
                    entry = new JoinedEntry(own.Key, stored, entry?.Lines[^1].Line.Timestamp ?? long.MinValue);
                }

                entry.Level = reader.EntryLevel;
                entry.Lines.Add(((number < 0 ? stored : matches[number]) with { Level = level }, number >= 0));
                if (number >= 0) entries[number] = entry;
            }
        }

        return entries;
    }

    /// <summary>Returns the level that the line's labels or metadata state, or null so that the caller detects it from
    /// the text. This node's rules then apply to the lines of all nodes. A truncated line keeps the level that its own
    /// node detected, because only that node saw the whole text.</summary>
    private static LineLevel? GetStatedLevel(FoundLine line) =>
        line.CutBytes > 0 ? line.Level : DetectedLevel.FindStated(line.Stream, line.Fields);

    /// <summary>Finds each match among the fetched neighbouring lines, by text or else by timestamp, because a query
    /// stage may have changed its text. A match that is not found is added.</summary>
    /// <returns>All lines, oldest first, each with the number of its match or -1.</returns>
    private static IOrderedEnumerable<(FoundLine Stored, int Number)> Pair(
        List<FoundLine> matches, IEnumerable<int> numbers, List<FoundLine> stored)
    {
        var paired = stored.ConvertAll(line => (Stored: line, Number: -1));
        var byText = stored.Index().ToLookup(one => (one.Item.Timestamp, one.Item.Stream, one.Item.Text));
        var byTime = stored.Index().ToLookup(one => (one.Item.Timestamp, one.Item.Stream));
        foreach (var number in numbers)
        {
            var match = matches[number];
            var same = byText[(match.Timestamp, match.Stream, match.Text)].ToList();
            var ofInstant = byTime[(match.Timestamp, match.Stream)];
            if (same.Count == 0 && ofInstant.Count() == 1) same.AddRange(ofInstant);
            if (same is [var (index, line)] && paired[index].Number < 0) paired[index] = (line, number);
            else paired.Add((match, number));
        }

        return paired.OrderBy(one => one.Stored.Timestamp);
    }
}
