using System.Collections.Concurrent;
using Weir.Protocol.Batches;

namespace Weir.Routing.Delivery.Counting;

/// <summary>The counters of the rules that report new kinds of error (<c>new = true</c>) on this node.
/// Thread-safe.</summary>
/// <param name="counters">The counters; must not be empty.</param>
/// <param name="report">Receives the kinds that were found. It must not keep the list.</param>
internal sealed class KindCounting(LineCounter[] counters, OpenEntries entries, Action<List<KindSighting>> report)
{
    /// <summary>A pool with at most one instance for each thread that has counted concurrently.</summary>
    private readonly ConcurrentQueue<KindFinder> _idle = new();

    public OpenEntries Entries => entries;

    /// <inheritdoc cref="KindFinder.Read"/>
    public bool Read(
        LogBatch batch, string component, string destination, ReadOnlySpan<int> targetOf, string[] tenants,
        ReadTime now)
    {
        var finder = Rent();
        var beginsToWait = finder.Read(batch, component, destination, targetOf, tenants, now);
        Return(finder);
        return beginsToWait;
    }

    /// <inheritdoc cref="KindFinder.EndSilent"/>
    /// <returns>Whether an entry is still waiting for its next line.</returns>
    public bool EndSilent(ReadTime now, Func<string, bool> isBlocked, bool isLast)
    {
        if (!entries.IsAwaited) return false;
        var finder = Rent();
        finder.EndSilent(now, isBlocked, isLast);
        Return(finder);
        return entries.IsAwaited;
    }

    private KindFinder Rent() => _idle.TryDequeue(out var idle) ? idle : new(counters, entries);

    private void Return(KindFinder finder)
    {
        if (finder.Found.Count > 0) report(finder.Found);
        finder.Found.Clear();
        _idle.Enqueue(finder);
    }
}
