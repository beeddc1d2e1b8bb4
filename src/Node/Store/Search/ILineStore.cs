using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Store.Search;

/// <summary>What a caller reads of each <see cref="ErrorEntry"/>. Summaries have all but the text.</summary>
internal enum ErrorDetail
{
    Text,

    /// <summary>Each entry comes by itself, but may lack its text.</summary>
    Times,

    /// <summary>One entry may also stand for several of its kind.</summary>
    Totals,
}

/// <summary>Which lines are searched.</summary>
/// <param name="From">Inclusive, ns since the epoch.</param>
/// <param name="To">Exclusive.</param>
/// <param name="Tenant">Null: all.</param>
internal sealed record LineQuery(LogFilter Filter, long From, long To, string? Tenant = null)
{
    /// <summary>The asker joins entries.</summary>
    public bool ReadsEntries { get; init; }

    public ErrorDetail ErrorDetail { get; init; }

    /// <summary>Selects errors only by their stream, level and kind.</summary>
    public bool IgnoresText { get; init; }

    public SearchProgress? Progress { get; init; }

    /// <summary>Not null: finds these lines instead of matches.</summary>
    public Neighbours? Neighbours { get; init; }

    /// <summary>A line with the filter's words also matches with the level of its entry, so that
    /// <c>level=error</c> and a word from a stack trace find each other.</summary>
    public bool UsesEntryLevels =>
        ReadsEntries && Filter.Levels != LogFilter.AllLevels && Filter.Texts.Any(text => text.AnyOf.Count > 0);

    /// <summary>It finds the first line of each entry of the selected kinds of errors.</summary>
    public bool FindsErrorKind => Filter.SelectsErrorKinds && Neighbours is null;

    public bool Overlaps(long oldest, long newest) => newest >= From && oldest < To;
}

/// <summary>Gets a line as it was sent. The spans are valid only during the call.</summary>
internal delegate void LineVisitor(
    LabelSet stream, long timestamp, LineLevel level, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line);

/// <summary>The line is valid only during the call.</summary>
internal delegate bool LinePredicate(string tenant, LabelSet stream, long timestamp, ReadOnlySpan<byte> line);

/// <summary>The store as a search reads it. Any thread; calls block.</summary>
/// <remarks>A search that is cancelled shows what it has by then, so results go to the caller as they are found. The
/// lines around a line are a search for its labels, before and behind its time. A search that has met a damaged block
/// reads all others, and then throws <see cref="StoreDamageException"/>.</remarks>
internal interface ILineStore
{
    /// <summary>The time of its oldest line outside of the reserve; <see cref="long.MaxValue"/> when it has none.
    /// </summary>
    long Oldest { get; }

    /// <summary>It does not block.</summary>
    bool IsEmpty => false;

    /// <summary>As <see cref="Oldest"/>, for one tenant and including the reserve.</summary>
    /// <param name="tenant">Null: all.</param>
    long FindOldest(string? tenant);

    /// <summary>Whether the store may have had lines between two times, the later of which is its age limit.</summary>
    bool HadLines(long from, long keptFrom) => true;

    /// <summary>How far back the selected services reach; null if nothing of the query's period was evicted.</summary>
    StoreHistory? FindHistory(LineQuery query) => null;

    /// <summary>By the hash of each stream that has reserved lines, where those begin.</summary>
    Dictionary<long, long> ListReserved(LineQuery query) => [];

    /// <summary>Adds the lines that match, the nearest blocks first, and skips those that are not wanted.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    void Find(LineQuery query, NearestLines lines, CancellationToken cancel);

    /// <summary>Counts the lines that match.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    void Count(LineQuery query, LineCounts counts, CancellationToken cancel);

    /// <summary>Passes on each line that matches, the newest blocks first. It leaves out the reserve, so that the
    /// shares and rates of all services are about the same period.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    void Visit(LineQuery query, LineVisitor visit, CancellationToken cancel);

    /// <summary>Passes on each error that matches, as a whole entry. The newest blocks come first.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    void VisitErrors(LineQuery query, Action<ErrorEntry> visit, CancellationToken cancel);
}
