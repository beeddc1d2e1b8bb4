using System.Runtime.InteropServices;
using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.Deliver.Store.Indexing;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.Deliver.Store.Search;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store;

/// <summary>Reads the errors of one query. A block's summary lists the errors that lie wholly within the block, and has
/// the lines at the block's edges, which are joined with those of the neighbouring blocks. A part is decoded only if
/// the text of its errors is needed, or if it has no usable summary. Not thread-safe.</summary>
internal sealed class StoredErrors : IDisposable
{
    /// <summary>The limit on totals that are accumulated before they are passed on.</summary>
    private const int SumsMax = 20_000;

    private readonly LogStore _store;
    private readonly LineQuery _query;
    private readonly Action<ErrorEntry> _visit;
    private readonly CancellationToken _cancel;
    private readonly PartSelection _selection;
    private readonly ErrorScan _scan;
    private readonly KindTable _kinds;
    private readonly LineLevel _least;
    private readonly ErrorEntry _entry = new();
    private readonly Dictionary<SummarizedKind, ErrorTotal> _sums = [];
    private readonly Dictionary<SummarizedKind, ErrorTotal> _ofRun = [];

    // A second reader without a filter. It reads all errors of a run of parts for the cache, whatever the query
    // selects.
    private StoredErrors? _unfiltered;

    public StoredErrors(LogStore store, LineQuery query, Action<ErrorEntry> visit, CancellationToken cancel)
        : this(store, query, visit, store.ErrorTotals.Open(), cancel)
    {
    }

    private StoredErrors(
        LogStore store, LineQuery query, Action<ErrorEntry> visit, KindTable kinds, CancellationToken cancel)
    {
        _store = store;
        _query = query;
        _visit = visit;
        _kinds = kinds;
        _cancel = cancel;
        _selection = new PartSelection(store, query.Tenant, long.MinValue, long.MaxValue, query.Filter);
        _scan = new ErrorScan(query, store.Catalog.LabelSets, visit, cancel);
        _least = _scan.Wants(LineLevel.Warn) ? LineLevel.Warn : LineLevel.Error;
    }

    /// <summary>Whether the errors of the current run have to be decoded.</summary>
    private bool ReadsText =>
        _query.ErrorDetail == ErrorDetail.Text || !(_query.IgnoresText || _selection.Streams.IsDecidedWithoutText);

    /// <param name="lines">Decides the direction and when to stop; null reads everything, from the newest.</param>
    public void Read(NearestLines? lines)
    {
        if (_query.From >= _query.To) return;
        var isForward = lines?.IsForward == true;
        var runs = _selection.Parts.GroupBy(part => part.Tenant, StringComparer.Ordinal)
            .SelectMany(parts => PartRun.Divide([.. parts])).Where(run => _query.Overlaps(run.Oldest, run.Newest));
        try
        {
            foreach (var run in isForward ? runs.OrderBy(run => run.Oldest) : runs.OrderByDescending(run => run.Newest))
            {
                if (lines?.Wants(run.Oldest, run.Newest) == false) break;
                _query.Progress?.Reach(run.Oldest, Math.Min(run.Newest, _query.To), isForward);
                _cancel.ThrowIfCancellationRequested();
                _selection.Enter(run.ListWithNeighbours());
                if (!TryAddTotals(run)) ReadRun(run);
            }
        }
        finally
        {
            FlushSums();
        }

        _selection.ThrowIfDamaged(_query);
        _unfiltered?._selection.ThrowIfDamaged(_query);
    }

    public void Dispose()
    {
        _selection.Dispose();
        _unfiltered?.Dispose();
    }

    private static void Add(Dictionary<SummarizedKind, ErrorTotal> sums, SummarizedKind kind, ErrorTotal total)
    {
        ref var sum = ref CollectionsMarshal.GetValueRefOrAddDefault(sums, kind, out _);
        sum = sum.Add(total);
    }

    /// <summary>Adds the cached error totals of a run of parts that lies wholly in the period. Returns false if the run
    /// has to be read instead.</summary>
    private bool TryAddTotals(PartRun run)
    {
        if (_query.ErrorDetail != ErrorDetail.Totals || _kinds.IsFull || ReadsText) return false;
        if (run.Oldest < _query.From || run.Newest >= _query.To) return false;
        if (run.Parts.Exists(part => part.HasLostLines || part is HeadSegment { State: SegmentState.Open }))
            return false;
        var signature = run.GetSignature();
        var totals = _store.ErrorTotals.Find(signature, _least);
        if (totals is null)
        {
            var all = ErrorSummary.CreateQuery(_least) with { ErrorDetail = ErrorDetail.Totals };
            _unfiltered ??= new StoredErrors(_store, all, AddToRun, _kinds, _cancel);
            _ofRun.Clear();
            _unfiltered._selection.Enter(run.ListWithNeighbours());
            _unfiltered.ReadRun(run);
            _unfiltered.FlushSums();
            // Do not cache totals if nearly every error has its own kind, because they would be as large as the
            // entries.
            if (_kinds.IsFull) return false;
            totals = [.. _ofRun];
            _store.ErrorTotals.Add(signature, _least, _kinds, totals);
        }

        foreach (var (kind, total) in totals) AddToSums(kind, total);
        return true;
    }

    private void AddToRun(ErrorEntry error)
    {
        if (_kinds.IsFull) return;
        var writtenAt = error.FindWrittenAt();
        var kind = error.Summary ?? _kinds.GetOrAdd(error, writtenAt);
        Add(_ofRun, kind, new ErrorTotal(error.Count, error.First, error.Timestamp, writtenAt));
    }

    private void AddToSums(SummarizedKind kind, ErrorTotal total)
    {
        Add(_sums, kind, total);
        if (_sums.Count >= SumsMax) FlushSums();
    }

    private void FlushSums()
    {
        foreach (var (kind, total) in _sums)
            if (TryLoad(kind, total)) _visit(_entry);
        _sums.Clear();
    }

    /// <returns>Whether the query selects the kind, as far as that can be decided without its text.</returns>
    private bool TryLoad(SummarizedKind kind, ErrorTotal total, bool readsText = false)
    {
        if (!_scan.Wants(kind.Level) || !_query.Filter.Selects(kind.Stream)) return false;
        _entry.Load(kind, total);
        return (readsText || _scan.MatchesTerms(_entry)) && _scan.MatchesKind(_entry);
    }

    private void ReadRun(PartRun run)
    {
        var (from, to) = PartSelection.AddReach(Math.Max(run.Oldest, _query.From), Math.Min(run.Newest, _query.To));
        foreach (var part in run.ListWithNeighbours())
        {
            if (!part.Overlaps(from, to) || !_selection.Needs(part)) continue;
            _scan.IsContext = !run.Parts.Contains(part);
            if (TryReadSummary(part)) continue;
            var request = _selection.Reader.ReadLines(part, _selection.Needs, from, to);
            _scan.Walk(request, PartSelection.GetOrigin(part), null);
        }

        _scan.Complete();
    }

    /// <returns>False if the lines have to be read.</returns>
    private bool TryReadSummary(StorePart part)
    {
        // Use the summary of a damaged block only for totals, where it still proves that an error is not new.
        if (part.HasLostLines && _query.ErrorDetail != ErrorDetail.Totals) return false;
        if (_selection.Reader.ReadSummary(part, Section.Errors) is not var (block, content)) return false;
        using (content)
        {
            var streams = _selection.Reader.FindStreams(block);
            if (content.Length == 0 || streams is null) return false;
            var summary = new ErrorSummaryReader(content.Span, block.Oldest);
            var origin = PartSelection.GetOrigin(block);
            var decoded = _scan.IsContext ? [] : ReadKinds(ref summary, origin.Tenant, streams);
            if (decoded.Count > 0 && !MayHaveWords(block)) decoded.Clear();
            if (decoded.Count > 0)
            {
                var request = _selection.Reader.ReadLines(block, stream => decoded.Contains(stream.SourceKey));
                _scan.Walk(request, origin, null);
            }

            var others = streams.Where(_selection.Needs).Select(stream => stream.SourceKey).ToHashSet();
            others.ExceptWith(decoded);
            _scan.Walk(summary.Leading, origin, others);
            _scan.Walk(summary.Trailing, origin, others, followsGap: true);
            return true;
        }
    }

    private bool MayHaveWords(StoreBlock block) =>
        _query.IgnoresText || _selection.Reader.MayHave(block, _selection.Streams.Required);

    /// <returns>The sources that have to be decoded for the text of their errors.</returns>
    private HashSet<ulong> ReadKinds(ref ErrorSummaryReader summary, string tenant, StreamRow[] streams)
    {
        var sources = new HashSet<ulong>();
        var readsText = ReadsText;
        while (summary.TryReadStream(out var index))
        {
            var stream = streams[index];
            var kind = summary.ReadKind(_kinds, tenant, stream.Labels);
            if (kind.Level < _least) break;
            if (!summary.TryReadEntry(_query, out var total)) continue;
            if (readsText)
            {
                if (TryLoad(kind, total, readsText)) sources.Add(stream.SourceKey);
            }
            else if (_query.ErrorDetail == ErrorDetail.Totals)
            {
                while (summary.TryReadEntry(_query, out var next)) total = total.Add(next);
                AddToSums(kind, total);
            }
            else if (TryLoad(kind, total))
            {
                do
                {
                    _entry.Load(kind, total);
                    _visit(_entry);
                }
                while (summary.TryReadEntry(_query, out total));
            }
        }

        return sources;
    }
}
