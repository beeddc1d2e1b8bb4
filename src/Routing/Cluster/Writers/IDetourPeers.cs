using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Writers;

/// <summary>The other writers, to which lanes can be rerouted.</summary>
internal interface IDetourPeers
{
    IReadOnlyList<string> Addresses { get; }

    /// <returns>An empty answer if the writer does not respond.</returns>
    Task<DetourAnswer> AskAsync(string address, DetourRequest request, CancellationToken cancel);
}
