using Weir.Node.Store.Indexing;
using Weir.Node.Store.Search;
using Weir.Routing.Expressions.Entries;

namespace Weir.Node.Store;

/// <summary>Remembers the totals of the errors in each <see cref="PartRun"/>. The web UI keeps asking which errors are
/// new, which must not read every summary each time. Any thread.</summary>
internal sealed class ErrorTotalsCache
{
    /// <summary>8 MB. A full store of a host with 300 kinds needs a fifth of it.</summary>
    private const int TotalsMax = 200_000;

    /// <summary>What a run takes by itself, counted in totals.</summary>
    private const int RunCost = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<(ulong Run, LineLevel Least), KeyValuePair<SummarizedKind, ErrorTotal>[]> _runs = [];
    private KindTable _kinds = new();
    private int _totals;

    /// <summary>Starts again if a limit was reached, which also forgets evicted runs.</summary>
    /// <returns>The kinds for one query.</returns>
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
