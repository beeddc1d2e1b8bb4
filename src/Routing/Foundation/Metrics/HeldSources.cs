using System.Collections.Concurrent;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Foundation.Metrics;

/// <summary>Tracks the sources that are blocked because their destination has no endpoint. A source that also feeds a
/// destination with an endpoint is not blocked, because that would stop the working destination too.
/// Thread-safe.</summary>
public sealed class HeldSources
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (string Destination, int Waiting)> _sources = new(StringComparer.Ordinal);
    private readonly HashSet<string> _working = new(StringComparer.Ordinal);
    private Dictionary<string, HashSet<string>> _ways = [];
    private int _unpausable;

    /// <summary>Raised when the result of <see cref="HasOtherWay"/> may have changed.</summary>
    internal event Action? Changed;

    /// <summary>Maps each blocked source component to the destination whose full backlog blocks it. The dictionary is
    /// replaced, never modified.</summary>
    internal IReadOnlyDictionary<string, string> Backlogged { get; set; } = new Dictionary<string, string>();

    /// <summary>The reason why sources are blocked to protect the spool's reserve; null if none is blocked.</summary>
    internal Fault? ReserveFault { get; set; }

    /// <summary>Faults about held lines that cannot leave the spool, because the component that held them is no longer
    /// configured and their source has no pipeline. The key is the source and that component.</summary>
    internal ConcurrentDictionary<(SourceKey Source, string Holder), Fault> Stranded { get; } = new();

    /// <summary>Whether a source is running that cannot wait, such as a UDP listener or a scrape.</summary>
    internal bool HasUnpausable => Volatile.Read(ref _unpausable) > 0;

    /// <summary>Has other sources leave a share of the spool to one that cannot wait, until the result is
    /// disposed.</summary>
    internal IDisposable AddUnpausable()
    {
        Interlocked.Increment(ref _unpausable);
        return new Unpausable(this);
    }

    /// <summary>Whether a source feeds a destination that has an endpoint.</summary>
    internal bool HasOtherWay(string source)
    {
        lock (_gate) return _ways.TryGetValue(source, out var reached) && reached.Overlaps(_working);
    }

    /// <summary>The ids of the sources that use a component, directly or through others.</summary>
    internal List<string> ListSourcesUsing(string component)
    {
        lock (_gate) return [.. _ways.Where(way => way.Value.Contains(component)).Select(way => way.Key)];
    }

    /// <summary>Whether a destination without an endpoint has sources, and all of them also feed a destination that has
    /// an endpoint. No source is then blocked for this destination, and its data is dropped and counted.</summary>
    internal bool IsLeftOut(string destination)
    {
        lock (_gate)
        {
            var feeding = _ways.Values.Where(reached => reached.Contains(destination)).ToList();
            return feeding.Count > 0 && feeding.TrueForAll(reached => reached.Overlaps(_working));
        }
    }

    /// <param name="references">The ids that each component refers to, by component id.</param>
    internal void NoteGraph(IReadOnlyDictionary<string, IReadOnlyList<string>> references)
    {
        // A source is a component that no other component refers to.
        var ways = references.Keys.Except(references.Values.SelectMany(ids => ids)).ToDictionary(id => id, Reach);
        lock (_gate) _ways = ways;
        Changed?.Invoke();

        HashSet<string> Reach(string source)
        {
            var (reached, next) = (new HashSet<string>(StringComparer.Ordinal), new Stack<string>([source]));
            while (next.TryPop(out var id))
                foreach (var other in references.GetValueOrDefault(id, []).Where(reached.Add)) next.Push(other);
            return reached;
        }
    }

    internal void NoteDestination(string destination, bool hasEndpoint)
    {
        bool isChanged;
        lock (_gate) isChanged = hasEndpoint ? _working.Add(destination) : _working.Remove(destination);
        if (isChanged) Changed?.Invoke();
    }

    /// <returns>The destination that the source is waiting for, or null if it is not waiting.</returns>
    public string? HolderOf(string source)
    {
        lock (_gate) return _sources.TryGetValue(source, out var held) ? held.Destination : null;
    }

    /// <summary>Records that one of the source's actors has begun to wait for the destination.</summary>
    public void Add(string source, string destination)
    {
        lock (_gate) _sources[source] = (destination, _sources.GetValueOrDefault(source).Waiting + 1);
    }

    /// <summary>Records that one of the source's actors has stopped waiting.</summary>
    public void Remove(string source)
    {
        lock (_gate)
        {
            var (destination, waiting) = _sources[source];
            if (waiting == 1) _sources.Remove(source);
            else _sources[source] = (destination, waiting - 1);
        }
    }

    private sealed class Unpausable(HeldSources sources) : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref sources._unpausable);
    }
}
