using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>How much of each <see cref="ErrorEntry"/> a caller needs. Summaries have everything except the
/// text.</summary>
internal enum ErrorDetail
{
    Text,

    /// <summary>Each entry is passed separately, but may lack its text.</summary>
    Times,

    /// <summary>One entry may represent several entries of its kind.</summary>
    Totals,
}

/// <summary>Describes which lines a search selects.</summary>
/// <param name="From">The inclusive start, in ns since the epoch.</param>
/// <param name="To">The exclusive end.</param>
/// <param name="Tenant">Null for all tenants.</param>
internal sealed record LineQuery(LogFilter Filter, long From, long To, string? Tenant = null)
{
    /// <summary>Whether the requester joins the lines into multi-line entries.</summary>
    public bool ReadsEntries { get; init; }

    public ErrorDetail ErrorDetail { get; init; }

    /// <summary>Whether errors are selected only by their stream, level and kind.</summary>
    public bool IgnoresText { get; init; }

    public SearchProgress? Progress { get; init; }

    /// <summary>If set, the search finds these neighbouring lines instead of the filter's matches.</summary>
    public Neighbours? Neighbours { get; init; }

    /// <summary>Whether a line that contains the filter's words also matches if only its multi-line entry has the
    /// selected level. That allows <c>level=error</c> to be combined with a word from a stack trace.</summary>
    public bool UsesEntryLevels =>
        ReadsEntries && Filter.Levels != LogFilter.AllLevels && Filter.Texts.Any(text => text.AnyOf.Count > 0);

    /// <summary>Whether the search finds the first line of each entry of the selected kinds of errors.</summary>
    public bool FindsErrorKind => Filter.SelectsErrorKinds && Neighbours is null;

    public bool Overlaps(long oldest, long newest) => newest >= From && oldest < To;
}

/// <summary>Receives a line as it was sent. The spans are valid only during the call.</summary>
internal delegate void LineVisitor(
    LabelSet stream, long timestamp, LineLevel level, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line);

/// <summary>Decides whether a line is included. The line is valid only during the call.</summary>
internal delegate bool LinePredicate(string tenant, LabelSet stream, long timestamp, ReadOnlySpan<byte> line);

/// <summary>The store's interface for searches. It is thread-safe, and its calls block.</summary>
/// <remarks>Results are passed to the caller as they are found, so that a cancelled search can show what it has. The
/// context of a line is found by searching its labels before and after its time. A search that encounters a damaged
/// block reads all other blocks, and then throws <see cref="StoreDamageException"/>.</remarks>
internal interface ILineStore
{
    /// <summary>The time of the store's oldest line; <see cref="long.MaxValue"/> if there is none. Lines in the
    /// <see cref="StoreReserve"/>, which keeps small services for longer, are not considered.</summary>
    long Oldest { get; }

    /// <summary>Whether the store has no lines, and has lost none. It does not block.</summary>
    bool IsEmpty => false;

    /// <summary>As <see cref="Oldest"/>, for one tenant and including the reserve.</summary>
    /// <param name="tenant">Null for all tenants.</param>
    long FindOldest(string? tenant);

    /// <summary>Whether the store may have had lines between <paramref name="from"/> and its retention
    /// cutoff.</summary>
    bool HadLines(long from, long keptFrom) => true;

    /// <summary>Returns how far back the store has lines of the services that the query selects. Null if no lines of
    /// the query's period were evicted.</summary>
    StoreHistory? FindHistory(LineQuery query) => null;

    /// <summary>For each stream with lines in the <see cref="StoreReserve"/>, which keeps small services for longer,
    /// returns the time at which those lines begin. The key is the hash of the stream's labels.</summary>
    Dictionary<long, long> ListReserved(LineQuery query) => [];

    /// <summary>Adds the matching lines to the result. It reads the newest blocks first, or the oldest in a forward
    /// search, and skips blocks that cannot improve the result.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    void Find(LineQuery query, NearestLines lines, CancellationToken cancel);

    /// <summary>Counts the lines that match.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    void Count(LineQuery query, LineCounts counts, CancellationToken cancel);

    /// <summary>Passes on each line that matches, the newest blocks first. It skips the <see cref="StoreReserve"/>,
    /// which keeps small services for longer, so that the shares and rates of all services refer to the same
    /// period.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    void Visit(LineQuery query, LineVisitor visit, CancellationToken cancel);

    /// <summary>Passes on each error that matches, as a whole entry. The newest blocks come first.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    void VisitErrors(LineQuery query, Action<ErrorEntry> visit, CancellationToken cancel);
}
