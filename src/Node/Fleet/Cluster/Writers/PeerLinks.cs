using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Keeps a gRPC link to each other writer. Node states, requests and live tails use these links, so that
/// Akka's port carries only small messages. Of two writers, the one with the lower id calls first.</summary>
internal sealed class PeerLinks(
    string self, IWriterCalls calls, MessageRouter router, OpenLinks open, Func<string, bool> isMember,
    Func<string, bool> isLinked, TimeProvider time)
{
    /// <summary>A writer that is not a cluster member is dropped after this many consecutive attempts.</summary>
    private const int AttemptsMax = 5;

    private static readonly Backoff Pause = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2));

    private readonly Dictionary<string, string> _addresses = new(StringComparer.Ordinal); // by writer id
    private readonly Signal _met = new();

    public void Meet(WriterMember writer)
    {
        if (writer.Id == self) return;
        lock (_addresses) _addresses[writer.Id] = writer.Address;
        _met.Set();
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        var running = new Dictionary<string, Task>(StringComparer.Ordinal);
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        try
        {
            while (true)
            {
                foreach (var failed in running.Values.Where(link => link.IsFaulted)) await failed;
                string[] ids;
                lock (_addresses) ids = [.. _addresses.Keys];
                foreach (var id in ids.Where(id => running.GetValueOrDefault(id)?.IsCompleted ?? true))
                {
                    running[id] = KeepAsync(id, all.Token);
                    _ = running[id].ContinueWith(
                        _ => _met.Set(), all.Token, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
                }

                await _met.WaitAsync(cancel);
            }
        }
        finally
        {
            await all.CancelAsync();
            await Task.WhenAll(running.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task KeepAsync(string id, CancellationToken cancel)
    {
        var hello = new Hello { Protocol = OfferLimits.Protocol };
        for (var attempts = 1; attempts <= AttemptsMax || isMember(id); attempts++)
        {
            // The writer with the lower id gets a head start. Both try, because a firewall may allow only one
            // direction.
            while (isLinked(id)) await Task.Delay(Pause.Max, time, cancel);
            if (string.CompareOrdinal(self, id) > 0) await Task.Delay(Pause.Max, time, cancel);
            if (isLinked(id)) continue;

            string address;
            lock (_addresses) address = _addresses[id];
            var began = time.GetTimestamp();
            using (var call = calls.Attend(address))
            {
                var peer = new Caller { Id = id, Name = address, IsWriter = true };
                await open.RunAsync(
                    id, stop => router.ServeAsync(call, peer, hello, new LinkMessage { Hello = hello }, stop), cancel);
            }

            if (time.GetElapsedTime(began) > OfferLimits.TurnMax) attempts = 1;
            await Task.Delay(Pause.Delay(attempts), time, cancel);
        }

        lock (_addresses) _addresses.Remove(id);
    }
}
