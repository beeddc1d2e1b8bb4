using Weir.Node.Deliver.Store.Indexing;
using Weir.Node.Deliver.Store.Search;
using Weir.Routing.Expressions.Entries;

namespace Weir.Node.Deliver.Store;

/// <summary>Caches the totals of the errors in each <see cref="PartRun"/>. The web UI repeatedly asks which errors are
/// new, and that must not read every summary each time. Thread-safe.</summary>
internal sealed class ErrorTotalsCache
{
    /// <summary>The limit on cached totals, about 8 MB. A full store of a host with 300 kinds of errors needs a fifth
    /// of that.</summary>
    private const int TotalsMax = 200_000;

    /// <summary>The memory overhead of one cached <see cref="PartRun"/>, as an equivalent number of totals.</summary>
    private const int RunCost = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<(ulong Run, LineLevel Least), KeyValuePair<SummarizedKind, ErrorTotal>[]> _runs = [];
    private KindTable _kinds = new();
    private int _totals;

    /// <summary>Prepares the cache for a query. If the cache or its table of error kinds is full, both are cleared.
    /// Clearing also removes the totals of lines that the store has evicted.</summary>
    /// <returns>The table of error kinds that the query must use.</returns>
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

    /// <param name="kinds">The table that <see cref="Open"/> returned for this query. The totals are not cached if that
    /// table is full or has been replaced, so its limit also bounds the error kinds that the cache keeps in
    /// memory.</param>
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
