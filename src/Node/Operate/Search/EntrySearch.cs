using System.Globalization;
using System.Text;
using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operate.Search;

/// <summary>One search that returns the whole entry of each matching line, such as its stack trace. It finds matching
/// lines, fetches the lines around them, and joins both into entries. Many matches may belong to one entry, so it can
/// take several rounds to reach the limit.</summary>
/// <param name="search">The request. Its limit counts entries, not lines.</param>
internal sealed class EntrySearch(FleetSearch fleet, SearchLines search, TimeProvider time)
{
    private const int RoundsMax = 8;

    private readonly LogFilter _filter = LogFilter.ParseSearch(search.Filter);
    private readonly LabelSets _labelSets = new();
    private readonly HashSet<(string Node, string Tenant, ulong Id)> _seen = [];
    private readonly List<JoinedEntry> _entries = [];
    private int _lines;
    private long _bytes;
    private long? _lastMatch;

    private enum Outcome
    {
        /// <summary>Every match is in the answer, or was rejected.</summary>
        Complete,

        /// <summary>The fetched lines ended before the matches did.</summary>
        Cut,

        /// <summary>The answer has no room for another entry.</summary>
        Full,
    }

    /// <returns>The entries in the order of the search. The lines of each entry are oldest first.</returns>
    public async Task<LinesAnswer> FindAsync(CancellationToken cancel)
    {
        using var timeUp = new CancellationTokenSource(SearchLimits.FleetTimeMax, time);
        using var late = CancellationTokenSource.CreateLinkedTokenSource(timeUp.Token, cancel);
        var (neighbours, started) = (new NeighbourSearch(fleet, search, _labelSets), time.GetTimestamp());
        var order = search.Clone();
        order.ReadsEntries = true;
        for (var round = 1; ; round++)
        {
            var (found, reach) = await fleet.FindLinesAsync(order, _labelSets, cancel);
            List<FoundLine> matches = [.. found.Lines];
            var near = await neighbours.FindAsync(matches.FindAll(MayHaveNeighbours), late.Token);
            var before = _lastMatch;
            var outcome = Take(matches, near);
            var hasMore = found.IsFull || outcome != Outcome.Complete;
            neighbours.Missing.UnionWith(reach.Missing);
            if (!hasMore || outcome == Outcome.Full || _entries.Count == search.Limit || round == RoundsMax
                || _lastMatch == before || time.GetElapsedTime(started) > SearchLimits.TimeMax / 4)
                return Describe(hasMore, reach with { Missing = [.. neighbours.Missing] });

            // Continue from the last match's timestamp inclusively, because more matches may share it.
            if (order.IsForward) order.From = _lastMatch!.Value;
            else order.To = _lastMatch!.Value + 1;
            order.Limit = Math.Min(search.Limit - _entries.Count + EntryJoiner.LinesMax, SearchLimits.LinesMax);
        }
    }

    private static bool MayHaveNeighbours(FoundLine line) =>
        !EntryReader.IsWholeEntry(Encoding.UTF8.GetBytes(line.Text));

    private Outcome Take(List<FoundLine> matches, NearestLines near)
    {
        var matcher = new FilterMatcher(_filter);
        var entries = FoundEntries.Join(matches, near.Lines, search.IsForward);
        // If the fetched lines were cut off at their limit, stop before an entry that may be incomplete. But if even
        // the first entry may be incomplete, return the fetched parts instead of nothing.
        var stopsAtEdge = near.IsFull && entries.Length > 0 && !entries[0].MayCross(near.Edge, search.IsForward);
        foreach (var (i, entry) in entries.Index())
        {
            if (stopsAtEdge && entry.MayCross(near.Edge, search.IsForward)) return Outcome.Cut;
            if (_seen.Add(entry.Key) && _filter.Wants(entry.Level)
                && !matcher.Excludes(Encoding.UTF8.GetBytes(entry.First.Text)) && !TryAdd(entry)) return Outcome.Full;
            _lastMatch = matches[i].Timestamp;
        }

        return Outcome.Complete;
    }

    private bool TryAdd(JoinedEntry entry)
    {
        var bytes = _bytes + entry.Lines.Sum(one => NearestLines.CostOf(one.Line));
        var lines = _lines + entry.Lines.Count;
        if (_entries.Count == search.Limit
            || (_entries.Count > 0 && (lines > SearchLimits.LinesMax || bytes > NearestLines.BytesMax))) return false;
        _entries.Add(entry);
        _bytes = bytes;
        _lines = lines;
        return true;
    }

    private LinesAnswer Describe(bool hasMore, SearchReach reach)
    {
        var ordered = _entries.OrderBy(entry => search.IsForward ? entry.First.Timestamp : -entry.First.Timestamp);
        return new LinesAnswer(
            [.. ordered.SelectMany(entry => entry.Describe(fleet.GetName(entry.Key.Node)))], hasMore, reach,
            _lastMatch?.ToString(CultureInfo.InvariantCulture));
    }
}
