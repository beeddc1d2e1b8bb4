using System.Collections.Concurrent;

namespace Weir.Routing.Delivery.Counting;

/// <summary>The counters of a node, with the index of their keywords. Thread-safe.</summary>
internal sealed class CounterSet
{
    private readonly LineCounter[] _counters;
    private readonly KeywordSet?[] _keywords;
    private readonly KeywordIndex _index;
    private readonly StreamLevels _levels = new();

    /// <summary>A pool with at most one instance for each thread that has counted concurrently.</summary>
    private readonly ConcurrentQueue<BatchCounter> _idle = new();

    /// <param name="counters">The counters; must not be empty.</param>
    public CounterSet(LineCounter[] counters)
    {
        _counters = counters;
        _keywords = [.. counters.Select(counter => KeywordSet.Find(counter.Filter))];
        _index = new KeywordIndex(_keywords);
    }

    /// <inheritdoc cref="BatchCounter.IsReplay"/>
    public bool IsReplay { get; init; }

    public BatchCounter Rent() =>
        _idle.TryDequeue(out var idle) ? idle : new(_counters, _keywords, _index, _levels) { IsReplay = IsReplay };

    public void Return(BatchCounter counter) => _idle.Enqueue(counter);
}
