using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Reports the faults that single batches cause, until they stop recurring. Thread-safe.</summary>
/// <param name="report">Receives the faults, for a component that combines them with others. By default, they are
/// reported to the host.</param>
internal sealed class RecentFaults(IComponentHost host, Action<IReadOnlyList<Fault>>? report = null)
{
    /// <summary>How long a fault is reported after its last occurrence. This spans several exports of an OpenTelemetry
    /// SDK, which are a minute apart by default.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan ReviewInterval = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Signal _added = new();
    private readonly Dictionary<FaultKind, (Fault Fault, long SeenAt)> _faults = [];

    /// <summary>The first fault of a kind is reported at once, and later ones replace it at the next review.</summary>
    public void Add(Fault fault)
    {
        lock (_gate)
        {
            var isKnown = _faults.ContainsKey(fault.Kind);
            _faults[fault.Kind] = (fault, host.Time.GetTimestamp());
            if (isKnown) return;
            Review();
        }

        _added.Set();
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            await _added.WaitAsync(cancel);
            while (Review() > 0) await Task.Delay(ReviewInterval, host.Time, cancel);
        }
    }

    /// <returns>The number of faults that remain.</returns>
    private int Review()
    {
        lock (_gate)
        {
            foreach (var (kind, entry) in _faults)
                if (host.Time.GetElapsedTime(entry.SeenAt) >= AgeMax) _faults.Remove(kind);
            List<Fault> faults = [.. _faults.Values.Select(entry => entry.Fault)];
            if (report is null) host.Report(faults);
            else report(faults);
            return _faults.Count;
        }
    }
}
