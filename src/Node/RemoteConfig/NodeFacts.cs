using Weir.Node.Platform;

namespace Weir.Node.RemoteConfig;

/// <summary>What a server of configurations is told of the node, and where the node keeps what it gets.</summary>
/// <param name="Id">The node's own.</param>
/// <param name="Folder">Holds the last good configurations; it may not exist yet.</param>
/// <param name="ReadTroubleAsync">What is wrong with the node, in one line; "" while all is well.</param>
internal sealed record NodeFacts(
    string Id, string Folder, Func<CancellationToken, Task<string>> ReadTroubleAsync,
    HostNameForm HostNameForm = HostNameForm.Full)
{
    /// <summary>Of a trial, which asks no server: it would be taken for the node that it is a trial of.</summary>
    public static NodeFacts None { get; } = new("", "", _ => Task.FromResult(""));
}
