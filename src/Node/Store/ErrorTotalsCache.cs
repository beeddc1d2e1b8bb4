using Weir.Node.Store.Indexing;
using Weir.Node.Store.Search;
using Weir.Routing.Expressions.Entries;

namespace Weir.Node.Store;

/// <summary>Caches the totals of the errors in each <see cref="PartRun"/>. The web UI repeatedly asks which errors are
/// new, and that must not read every summary each time. Thread-safe.</summary>
internal sealed class ErrorTotalsCache
{
    /// <summary>The limit on cached totals, about 8 MB. A full store of a host with 300 kinds needs a fifth of
    /// that.</summary>
    private const int TotalsMax = 200_000;

    /// <summary>The memory overhead of one cached <see cref="PartRun"/>, as an equivalent number of totals.</summary>
    private const int RunCost = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<(ulong Run, LineLevel Least), KeyValuePair<SummarizedKind, ErrorTotal>[]> _runs = [];
    private KindTable _kinds = new();
    private int _totals;

    /// <summary>Prepares the cache for a query. It is cleared if a limit was reached, which also drops evicted
    /// runs.</summary>
    /// <returns>The table of kinds that the query must use.</returns>
    public KindTable Open()
    {
        lock (_gate)
        {
            if (_totals < TotalsMax && !_kinds.IsFull) return _kinds;
            _runs.Clear();
            _totals = 0;
            return _kinds = new KindTable();
        }
    }

    public KeyValuePair<SummarizedKind, ErrorTotal>[]? Find(ulong run, LineLevel least)
    {
        lock (_gate) return _runs.GetValueOrDefault((run, least));
    }

    /// <param name="kinds">From <see cref="Open"/>. Its limit also bounds the kinds that are kept here.</param>
    public void Add(
        ulong run, LineLevel least, KindTable kinds, KeyValuePair<SummarizedKind, ErrorTotal>[] totals)
    {
        lock (_gate)
        {
            if (kinds != _kinds || kinds.IsFull || _totals >= TotalsMax) return;
            if (_runs.TryAdd((run, least), totals)) _totals += totals.Length + RunCost;
        }
    }
}
