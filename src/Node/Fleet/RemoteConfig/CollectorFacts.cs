using Weir.Node.OperatingSystem;

namespace Weir.Node.Fleet.RemoteConfig;

/// <summary>The facts that a node reports to a configuration server, and the folder in which it caches the
/// configurations.</summary>
/// <param name="Id">The node's id.</param>
/// <param name="Folder">Holds the last good configurations; it may not exist yet.</param>
/// <param name="ReadTroubleAsync">Returns the node's current problem in one line, or "" if it is healthy.</param>
internal sealed record CollectorFacts(
    string Id, string Folder, Func<CancellationToken, Task<string>> ReadTroubleAsync,
    HostNameForm HostNameForm = HostNameForm.Full)
{
    /// <summary>The value for a test run. Such a run contacts no server, which would mistake it for the real
    /// node.</summary>
    public static CollectorFacts None { get; } = new("", "", _ => Task.FromResult(""));
}
