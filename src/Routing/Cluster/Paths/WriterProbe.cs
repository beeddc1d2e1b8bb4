using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Paths;

/// <summary>Tests the path to a writer's address with a handshake on a new connection.</summary>
internal delegate Task<PathResult> WriterProbe(string address, CancellationToken cancel);

internal static class WriterProbes
{
    /// <summary>Repeats a failed test once, so that a lost packet or a busy writer is not reported as a
    /// failure.</summary>
    public static async Task<PathResult> ConfirmAsync(this WriterProbe probe, string address, CancellationToken cancel)
    {
        var result = await probe(address, cancel);
        return result.State == PathState.Failing ? await probe(address, cancel) : result;
    }
}
