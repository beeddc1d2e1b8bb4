using System.Collections.Concurrent;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Tailing;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Cluster.Tailing;

/// <summary>The live tails that this node serves. It requests lines from all nodes, and passes them to the matching
/// feed.</summary>
public sealed class TailFeeds(NodeLink link, NodeEvents events, TimeProvider time, Random random)
{
    private readonly MembershipEvents _events = new(events);
    private readonly ConcurrentDictionary<ulong, TailFeed> _open = new();
    private long _lastId = random.NextInt64();
    private int _count;

    /// <summary>Runs a live tail until it is cancelled. <paramref name="read"/> consumes the feed.</summary>
    /// <param name="linesPerSecond">The maximum rate that the reader wants from each node; 0 for no limit.</param>
    /// <returns>False if too many tails are already running.</returns>
    public Task<bool> TailAsync(
        string query, int linesPerSecond, Func<TailFeed, CancellationToken, Task> read, CancellationToken cancel) =>
        TailAsync(query, linesPerSecond, tenants: null, readsEntries: false, read, cancel);

    /// <param name="tenants">The tenants whose lines are included; null for all.</param>
    internal async Task<bool> TailAsync(
        string query, int linesPerSecond, IReadOnlySet<string>? tenants, bool readsEntries,
        Func<TailFeed, CancellationToken, Task> read, CancellationToken cancel)
    {
        try
        {
            if (Interlocked.Increment(ref _count) > TailLimits.FeedsMax) return false;
            var feed = new TailFeed((ulong)Interlocked.Increment(ref _lastId), query, linesPerSecond)
            {
                Tenants = tenants, ReadsEntries = readsEntries,
            };
            await TailAsync(feed, read, cancel);
            return true;
        }
        finally
        {
            Interlocked.Decrement(ref _count);
        }
    }

    /// <summary>Passes a node's lines to their feed. Lines for a tail that has ended are skipped.</summary>
    public void Take(string from, TailLines lines, int bytes)
    {
        if (_open.TryGetValue(lines.Id, out var feed)) feed.Offer(from, lines, bytes);
        else _events.NodeMessageSkipped("late_tail", $"from {from}");
    }

    private async Task TailAsync(TailFeed feed, Func<TailFeed, CancellationToken, Task> read, CancellationToken cancel)
    {
        _open[feed.Id] = feed;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var renewing = RenewAsync(feed, ended.Token);
        try
        {
            await read(feed, ended.Token);
        }
        finally
        {
            ended.Cancel();
            // Stay on the caller's scheduler, which SuppressThrowing alone would not do.
            await renewing.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            _open.TryRemove(feed.Id, out _);
            await EndAsync(feed);
        }
    }

    /// <summary>Tells all nodes to end the tail. Best effort: otherwise the order expires by itself.</summary>
    private async ValueTask EndAsync(TailFeed feed)
    {
        using var late = new CancellationTokenSource(TailLimits.RenewEvery, time);
        try
        {
            await link.SendAsync(null, new NodeMessage { TailEnd = new TailEnd { Id = feed.Id } }, late.Token);
        }
        catch (OperationCanceledException)
        {
            // The other nodes are unreachable now.
        }
    }

    /// <summary>Renews the tail order periodically. It runs independently of the reader, so a slow reader keeps its
    /// tail.</summary>
    private async Task RenewAsync(TailFeed feed, CancellationToken cancel)
    {
        while (true)
        {
            await link.SendAsync(null, new NodeMessage
            {
                TailOrder = new TailOrder
                {
                    Id = feed.Id,
                    Query = feed.Query,
                    Tenants = { feed.Tenants ?? Enumerable.Empty<string>() },
                    LinesPerSecond = feed.LinesPerSecond,
                    ReadsEntries = feed.ReadsEntries,
                    ExpiresAfterMs = (long)TailLimits.OrderLife.TotalMilliseconds,
                },
            }, cancel);
            await Task.Delay(TailLimits.RenewEvery, time, cancel);
        }
    }
}
