using Weir.Node.Deliver.Store.Search;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Operate.Search;

/// <summary>The searches that this node works on.</summary>
/// <remarks>A node handles one request at a time, so searches run in the background. The caller polls until the result
/// is ready, and a search is cancelled when the polling stops.</remarks>
internal sealed class OpenSearches(NodeSearch search, MetricRegistry metrics, TimeProvider time) : IAsyncDisposable
{
    /// <summary>How long a poll waits for the result. Later requests to the node are blocked meanwhile.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, Open> _open = [];

    // Separate limits, so that a search for lines does not wait behind a count, which reads everything.
    private readonly SemaphoreSlim _finding = new(SearchLimits.RunningMax);
    private readonly SemaphoreSlim _counting = new(SearchLimits.RunningMax);

    public bool HasStore => search.HasStore;

    /// <param name="node">The name of this node.</param>
    /// <exception cref="Weir.Routing.Expressions.LogQl.LogQlException">The filter cannot be understood.</exception>
    public async ValueTask<NodeAnswer> AnswerAsync(string node, SearchLines order, CancellationToken cancel)
    {
        Open? open;
        lock (_gate)
        {
            if (!_open.TryGetValue(order.Search, out open) && !order.Ends)
            {
                if (FindRefusal(order) is { } refusal) return Refuse($"node {node} {refusal}");
                open = _open[order.Search] = Start(order);
            }

            open?.Unasked.CancelAfter(order.Ends ? TimeSpan.Zero : SearchLimits.UnaskedMax);
        }

        if (open is null || order.Ends) return new NodeAnswer("", JsonText.ToBytes(new SearchPart(IsDone: false)));
        await ((Task)open.Result.WaitAsync(WaitMax, time, cancel))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!open.Result.IsCompleted) return new NodeAnswer("", JsonText.ToBytes(new SearchPart(IsDone: false)));
        lock (_gate) _open.Remove(order.Search);
        open.Unasked.Cancel();
        return new NodeAnswer("", JsonText.ToBytes(await open.Result));
    }

    /// <summary>Cancels all searches and waits for them, because the spool and the store that they read are closed
    /// next.</summary>
    public async ValueTask DisposeAsync()
    {
        Open[] all;
        lock (_gate) all = [.. _open.Values];
        foreach (var open in all) await open.Unasked.CancelAsync();
        foreach (var open in all) await ((Task)open.Result).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _finding.Dispose();
        _counting.Dispose();
    }

    private string? FindRefusal(SearchLines order)
    {
        var isKnown = order.Group is not null ? PatternScan.IsValid(order.Group)
            : order.Errors is not null ? ErrorGrouping.IsValid(order.Errors)
            : order.Buckets > 0
            ? order is { Buckets: <= SearchLimits.BucketsMax + 1, Step: > 0, BucketsFrom: >= 0 }
            : order.Limit is > 0 and <= SearchLimits.LinesMax
                && order.NeighboursOf.Sum(source => source.Timestamps.Count) <= SearchLimits.LinesMax;
        return !isKnown || order.From < 0 ? "does not support this search"
            : _open.Count >= SearchLimits.OpenMax ? $"already has {SearchLimits.OpenMax} searches: try again" : null;
    }

    private Open Start(SearchLines order)
    {
        var filter = LogFilter.ParseSearch(order.Filter) with
        {
            AcceptsHost = order.Hosts.Count == 0 ? null
                : host => order.Hosts.Any(name => StreamOrigin.IsSameHost(name, host)) != order.ExcludesHosts,
        };
        var query = new LineQuery(filter, order.From, order.To, order.Tenant.Length > 0 ? order.Tenant : null)
        {
            ReadsEntries = order.ReadsEntries,
            Progress = new SearchProgress(),
            Neighbours = order is { NeighboursOf.Count: > 0, Buckets: <= 0, Group: null, Errors: null }
                ? new Neighbours(order.NeighboursOf) : null,
        };
        var unasked = new CancellationTokenSource(SearchLimits.UnaskedMax, time);
        var open = new Open(Task.Run(() => RunAsync(query, order, unasked.Token)), unasked);
        unasked.Token.Register(() => _ = ForgetAsync(order.Search, open));
        return open;
    }

    private async Task<SearchPart> RunAsync(LineQuery query, SearchLines order, CancellationToken unasked)
    {
        using var timeUp = new CancellationTokenSource(SearchLimits.TimeMax, time);
        using var late = CancellationTokenSource.CreateLinkedTokenSource(timeUp.Token, unasked);
        var turns = order.Buckets > 0 || order.Group is not null || order.Errors is not null ? _counting : _finding;
        var (turn, part) = (turns.WaitAsync(late.Token), search.Unstarted);
        await turn.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            if (!turn.IsCanceled)
            {
                part = await (order.Group is not null ? search.GroupAsync(query, order.Group, late.Token)
                    : order.Errors is not null ? search.GroupErrorsAsync(query, order.Errors, late.Token)
                    : order.Buckets > 0 ? search.CountAsync(query, order, late.Token)
                    : search.FindAsync(query, order, late.Token));
            }
        }
        finally
        {
            if (!turn.IsCanceled) turns.Release();
        }

        Count(unasked.IsCancellationRequested ? "abandoned" : part.Problem.Length > 0 ? "partial" : "done");
        return search.AddCoverage(part, query);
    }

    private async Task ForgetAsync(ulong id, Open open)
    {
        await ((Task)open.Result).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
            if (ReferenceEquals(_open.GetValueOrDefault(id), open)) _open.Remove(id);
    }

    private NodeAnswer Refuse(string reason)
    {
        Count("refused");
        return new NodeAnswer(reason, default);
    }

    private void Count(string outcome) => metrics.Counter(
        "weir_searches_total", "Searches of this node's lines: done, partial, abandoned or refused.", "outcome")
        .With(outcome).Increment();

    /// <param name="Unasked">Fires when the caller stops polling. It is always cancelled eventually, which frees its
    /// timer.</param>
    private sealed record Open(Task<SearchPart> Result, CancellationTokenSource Unasked);
}
