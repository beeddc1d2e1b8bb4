using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Tests the advertised address of each linked writer. A link proves only one direction, because either
/// writer may have dialled it.</summary>
internal sealed class PeerWatch(KnownWriters known, WriterProbe probe, TimeProvider time)
{
    private static readonly TimeSpan TestEvery = TimeSpan.FromHours(1);
    private static readonly TimeSpan GapMin = TimeSpan.FromSeconds(5);

    private readonly Signal _changed = new();
    private volatile Fault? _fault;

    /// <summary>The fault for a running writer whose address has failed two consecutive tests; null if there is none. A
    /// single failure is not reported, because that writer may have been restarting.</summary>
    public Fault? Fault => _fault is { } fault && known.IsRunning(fault["id"]) ? fault : null;

    public async Task RunAsync(CancellationToken cancel)
    {
        known.Changed += _changed.Set;
        try
        {
            Fault? previous = null;
            while (true)
            {
                await Task.Delay(GapMin, time, cancel);
                var found = await FindFaultAsync(cancel);
                _fault = found is not null && found.Subject == previous?.Subject
                    ? found with { Since = _fault?.Since ?? time.GetUtcNow() } : null;
                previous = found;
                if (found is null) await _changed.WaitAsync(TestEvery, time, cancel);
            }
        }
        finally
        {
            known.Changed -= _changed.Set;
        }
    }

    private async Task<Fault?> FindFaultAsync(CancellationToken cancel)
    {
        foreach (var writer in known.Linked.OrderBy(writer => writer.Id, StringComparer.Ordinal))
        {
            var result = await probe(writer.Address, cancel);
            if (result.State == PathState.Working && result.Writer == writer.Id) continue;
            return FleetFaults.PeerUnreachable.Create(writer.Name).With("id", writer.Id).With("address", writer.Address)
                .With("error", result.Cause.Length > 0 ? result.Cause : "another writer answers");
        }

        return null;
    }
}
