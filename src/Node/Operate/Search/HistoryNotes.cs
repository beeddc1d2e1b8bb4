using System.Globalization;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Search;

/// <summary>Builds the notes that say which part of a search's period the stores do not cover. Not
/// thread-safe.</summary>
/// <param name="hasStart">The search has asked for a start time.</param>
internal sealed class HistoryNotes(bool hasStart, DateTimeOffset now)
{
    private const int NotesMax = 5;

    private readonly List<string> _evicted = [];
    // The number of nodes by --store.copy retention, in seconds.
    private readonly SortedDictionary<uint, int> _expired = [];
    private readonly List<(string Node, StoreGap Gap)> _gaps = [];
    private int _nodes;
    private int _younger;
    private bool _hasMatches;
    private bool _hasEndpointStore;

    public void Add(string node, SearchPart part)
    {
        _nodes++;
        _hasMatches |= part.Lines?.Count > 0;
        var gaps = part.Gaps?.OfType<StoreGap>().Take(StoreGaps.GapsMax).ToList() ?? [];
        // If the store is the endpoint, omit the gap before its first line, because no other place has earlier lines.
        if (part.Feed?.IsEndpoint == true) gaps.RemoveAll(gap => gap.From <= 0);
        _hasEndpointStore |= part.Feed?.IsEndpoint == true;
        _gaps.AddRange(gaps.Select(gap => (node, gap)));
        var seconds = part.ExpiresAfterSeconds;
        if (part.History?.IsValid() == true) _evicted.Add(part.History.Describe(node));
        else if (gaps.Exists(gap => gap.From <= 0)) return; // the gap is reported instead: the copy started recently
        else if (seconds > 0) _expired[seconds] = _expired.GetValueOrDefault(seconds) + 1;
        else if (part.BeginsLater) _younger++;
    }

    public List<string> List()
    {
        List<string> notes = [.. _evicted.Order(StringComparer.Ordinal).Take(NotesMax)];
        // Mention the retention only if the search has a start time or found nothing.
        if (hasStart || !_hasMatches) notes.AddRange(_expired.Take(NotesMax).Select(DescribeExpiry));
        if (_younger > 0 && !_hasMatches) notes.Add($"All stored lines{Locate(_younger)} are newer than this period.");
        var gaps = _gaps.FindAll(known => known.Gap.From > 0 || hasStart || !_hasMatches);
        notes.AddRange(gaps.OrderByDescending(known => known.Gap.To).Take(NotesMax)
            .Select(known => known.Gap.Describe(known.Node) + (known.Gap.From > 0 ? Refer("that period") : "")));
        if (gaps.Count > NotesMax)
            notes.Add($"The stores also lack {Amount.Of(gaps.Count - NotesMax, "earlier period")}.");
        return notes;
    }

    private string DescribeExpiry(KeyValuePair<uint, int> copies)
    {
        var age = TimeSpan.FromSeconds(copies.Key);
        var from = (now - age).ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
        return $"The embedded store{Locate(copies.Value)} keeps its copy for {Amount.Time(age)} (--store.copy), so it "
            + $"does not cover the time before {from}.{Refer("older lines")}";
    }

    /// <summary>Suggests searching the endpoint, unless the endpoint is an embedded store and was therefore searched
    /// already.</summary>
    private string Refer(string missing) => _hasEndpointStore ? "" : $" Search your endpoint for {missing}.";

    private string Locate(int nodes) => _nodes > 1 ? $" on {Amount.Of(nodes, "node")}" : "";
}
