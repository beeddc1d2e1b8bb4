using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>While no writer address works, probes all of them in parallel, with staggered starts. Without this search,
/// lanes would try the addresses one by one, and wait for a timeout at each address that drops packets.</summary>
internal sealed class WriterSearch(WriterAddresses addresses, WriterProbe probe, TimeProvider time)
{
    private static readonly TimeSpan Stagger = TimeSpan.FromMilliseconds(250);
    private static readonly Backoff Pause = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(15));

    private readonly Signal _failed = new();

    public async Task RunAsync(CancellationToken cancel)
    {
        addresses.Failed += Wake;
        try
        {
            for (var searches = 1; ; searches++)
            {
                await _failed.WaitAsync(cancel);
                await Task.Delay(Stagger, time, cancel); // the next call often finds a writer by itself
                var candidates = addresses.ListCandidates();
                if (candidates.Count > 1) await SearchAsync(candidates, cancel);
                await Task.Delay(Pause.Delay(searches), time, cancel);
                if (addresses.ListCandidates().Count == 0) searches = 0;
            }
        }
        finally
        {
            addresses.Failed -= Wake;
        }
    }

    private void Wake(string address) => _failed.Set();

    private async Task SearchAsync(IReadOnlyList<string> candidates, CancellationToken cancel)
    {
        List<Task> attempts = [];
        foreach (var address in candidates)
        {
            if (addresses.ListCandidates().Count == 0) break;
            attempts.Add(TryAsync(address, cancel));
            await Task.Delay(Stagger, time, cancel);
        }

        foreach (var attempt in attempts) await attempt;
    }

    private async Task TryAsync(string address, CancellationToken cancel)
    {
        var result = await probe(address, cancel);
        if (result.State == PathState.Working) addresses.NoteReachable(address);
    }
}
