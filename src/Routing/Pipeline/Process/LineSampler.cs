using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Pipeline.Process;

/// <summary>Gives a copy of a passing line to each caller that waits for a matching line. Thread-safe.</summary>
public sealed class LineSampler
{
    private readonly Lock _gate = new();
    private Waiter[] _waiting = [];

    /// <param name="query">A selector for the labels that lines have on arrival, with optional line filters.</param>
    /// <returns>The next matching line that arrives.</returns>
    public Task<TracedEntry> NextAsync(LogQuery query, CancellationToken cancel) =>
        NextAsync(new LogFilter { Query = query }, cancel);

    /// <param name="filter">The filter, which sees the labels that lines have on arrival.</param>
    /// <returns>The next matching line that arrives.</returns>
    internal async Task<TracedEntry> NextAsync(LogFilter filter, CancellationToken cancel)
    {
        var mine = new Waiter(filter);
        lock (_gate) Volatile.Write(ref _waiting, [.. _waiting, mine]);
        try
        {
            return await mine.Found.WaitAsync(cancel);
        }
        finally
        {
            lock (_gate) Volatile.Write(ref _waiting, Array.FindAll(_waiting, other => other != mine));
        }
    }

    /// <summary>Offers a batch to all waiters. While nobody waits, this costs one volatile read.</summary>
    internal void Offer(LogBatch batch)
    {
        foreach (var waiter in Volatile.Read(ref _waiting)) waiter.Look(batch);
    }

    private sealed class Waiter(LogFilter filter)
    {
        private readonly TaskCompletionSource<TracedEntry> _found =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<TracedEntry> Found => _found.Task;

        public void Look(LogBatch batch)
        {
            var matcher = new FilterMatcher(filter);
            LabelSet? last = null;
            var isSelected = false;
            for (var i = 0; i < batch.Count && !_found.Task.IsCompleted; i++)
            {
                ref var entry = ref batch[i];
                if (!ReferenceEquals(entry.Labels, last))
                {
                    last = entry.Labels;
                    isSelected = filter.Selects(last);
                }

                if (isSelected && matcher.IsMatch(entry.Labels, batch.Metadata(entry), batch.Line(entry)))
                    _found.TrySetResult(StageTrace.EntryOf(batch, entry));
            }
        }
    }
}
