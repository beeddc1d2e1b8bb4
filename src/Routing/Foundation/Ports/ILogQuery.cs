using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Foundation.Ports;

/// <summary>How a query ended.</summary>
public enum QueryOutcome : byte
{
    /// <summary>The server responded. The status says whether the query succeeded.</summary>
    Answered,

    /// <summary>No connection to the server could be established.</summary>
    Unreachable,

    /// <summary>The connection broke, or the response did not arrive in time.</summary>
    Failed,

    /// <summary>The answer was larger than <see cref="LogPageQuery.AnswerBytesMax"/>.</summary>
    TooLarge,
}

/// <summary>A query for one page of an endpoint's entries, oldest first.</summary>
/// <param name="Selector">LogQL: <c>{job="a", file=~"x|y"}</c>.</param>
/// <param name="From">The start of the time range, inclusive, in nanoseconds since the epoch.</param>
/// <param name="To">The end of the time range, exclusive.</param>
/// <param name="Limit">The most entries to return.</param>
/// <param name="AnswerBytesMax">The largest response that is accepted, in bytes.</param>
public readonly record struct LogPageQuery(string Selector, long From, long To, int Limit, int AnswerBytesMax)
{
    /// <summary>If not zero, <see cref="Selector"/> is a metric query, which is evaluated at this interval from
    /// <see cref="From"/> to <see cref="To"/>. <see cref="Limit"/> is then ignored.</summary>
    public TimeSpan Step { get; init; }
}

/// <param name="Status">HTTP status; 0 unless answered.</param>
/// <param name="Detail">The body of a response other than 200, or the text of the failure, truncated to
/// <see cref="PushAnswer.DetailMax"/>. Never contains a secret.</param>
/// <param name="Body">The unvalidated JSON body of a 200 response; otherwise empty.</param>
public readonly record struct QueryAnswer(QueryOutcome Outcome, int Status, string Detail, ReadOnlyMemory<byte> Body)
{
    /// <summary>Why there was no response; null if there was one, or if the client does not know.</summary>
    internal FaultKind? Failure { get; init; }

    /// <summary>The endpoint is Weir's own store, to which <see cref="LokiVisibility"/> does not apply.</summary>
    internal bool ShowsAllStored { get; init; }
}

/// <summary>Queries one Loki endpoint for its stored entries (<c>query_range</c>), with credentials, TLS and
/// headers.</summary>
public interface ILogQuery : IDisposable
{
    /// <summary>Runs a query. Network failures are returned as results, not thrown.</summary>
    /// <param name="tenant">For <c>X-Scope-OrgID</c>; "" sends none.</param>
    /// <exception cref="OperationCanceledException">Thrown only through <paramref name="cancel"/>. A timeout is
    /// returned as a result.</exception>
    ValueTask<QueryAnswer> QueryAsync(LogPageQuery query, string tenant, CancellationToken cancel);
}
