using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Pipeline.Process;

/// <summary>Gives a copy of a line that comes by to who waits for one. Any thread.</summary>
public sealed class LineSampler
{
    private readonly Lock _gate = new();
    private Waiter[] _waiting = [];

    /// <param name="query">A selector of the labels with which lines come in, and line filters.</param>
    /// <returns>A line that comes from now on.</returns>
    public Task<TracedEntry> NextAsync(LogQuery query, CancellationToken cancel) =>
        NextAsync(new LogFilter { Query = query }, cancel);

    /// <param name="filter">It sees the labels with which lines come in.</param>
    /// <returns>A line that comes from now on.</returns>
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

    /// <summary>Costs a read while nobody waits.</summary>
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
