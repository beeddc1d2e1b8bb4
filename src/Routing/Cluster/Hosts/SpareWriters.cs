using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>Tests whether a host reaches the writers that it would need after a failure. Thread-safe.</summary>
/// <param name="listAddresses">Lists the writer addresses from the join token and the directory.</param>
internal sealed class SpareWriters(
    Func<IEnumerable<string>> listAddresses, WriterProbe probe, TimeProvider time, Random random)
{
    /// <summary>How many connections are made to a load balancer to find a second writer behind it.</summary>
    private const int BalancerProbesMax = 4;

    private static readonly TimeSpan TestEvery = TimeSpan.FromHours(1);
    private static readonly TimeSpan SpreadMin = TimeSpan.FromSeconds(2);
    private static readonly Backoff Retest = new(TimeSpan.FromSeconds(30), TimeSpan.FromMinutes(10));

    private readonly Signal _changed = new();
    private volatile FleetDirectory _directory = new();
    private volatile Fault? _note;

    /// <summary>The note for a host that reaches only one of several writers; otherwise null. Behind a load balancer
    /// this cannot be determined.</summary>
    public Fault? Note => _note;

    public void Follow(FleetDirectory directory)
    {
        var isChanged = !directory.Writers.Equals(_directory.Writers);
        _directory = directory;
        if (!isChanged) return;
        _note = null;
        _changed.Set();
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        for (var failures = 0; ; failures = Note is null ? 0 : failures + 1)
        {
            await _changed.WaitAsync(failures == 0 ? TestEvery : Retest.Delay(failures), time, cancel);

            // Wait a random time, because all hosts learn of a new writer at once. ReportGapMs grows with the number of
            // hosts, so larger fleets spread further.
            var spread = SpreadMin + TimeSpan.FromMilliseconds(_directory.ReportGapMs) * 4 * _directory.Writers.Count;
            await Task.Delay(spread * random.NextDouble(), time, cancel);
            if (_directory.Writers.Count > 1) await TestAsync(cancel);
        }
    }

    /// <returns>A result for each address. If an address is a load balancer and the probes reach a second writer behind
    /// it, the list has a result for that writer too.</returns>
    public async Task<List<PathResult>> TestAsync(CancellationToken cancel)
    {
        var tested = _directory.Writers;
        List<PathResult> results = [];
        var tests = listAddresses().Order(StringComparer.Ordinal).Select(address => TestAsync(address, cancel));
        foreach (var test in tests.ToList()) results.AddRange(await test);
        if (tested.Equals(_directory.Writers)) _note = Judge(results);
        return results;
    }

    private Fault? Judge(List<PathResult> results)
    {
        var running = _directory.Writers;
        var working = results.FindAll(path => path.State == PathState.Working);
        var failing = results.FindAll(path => path.State == PathState.Failing && running.Contains(path.Address));
        if (working.Count != 1 || !running.Contains(working[0].Address) || failing.Count == 0) return null;
        return LinkFaults.SingleWriter.Create(working[0].Address)
            .With("others", string.Join(", ", failing.Select(path => path.Address))).With("error", failing[0].Cause)
            with { Since = _note?.Since ?? time.GetUtcNow() };
    }

    private async Task<PathResult[]> TestAsync(string address, CancellationToken cancel)
    {
        var first = await probe.ConfirmAsync(address, cancel);
        if (first.State != PathState.Working || _directory.Writers.Contains(address)) return [first];
        for (var probes = 1; probes < BalancerProbesMax && _directory.Writers.Count > 1; probes++)
        {
            var next = await probe(address, cancel);
            if (next.State == PathState.Working && next.Writer != first.Writer) return [first, next];
        }

        return [first];
    }
}
