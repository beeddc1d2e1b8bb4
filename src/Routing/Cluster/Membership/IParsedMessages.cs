using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Membership;

/// <summary>A transport between nodes that has to parse each message anyway. It passes the parsed message on, so that a
/// writer parses and keeps each state of a host only once.</summary>
internal interface IParsedMessages
{
    /// <summary>Waits for the next message to this node.</summary>
    /// <returns>The message. The transport may keep it too, so it must not be modified.</returns>
    ValueTask<NodeMessage> ReceiveParsedAsync(CancellationToken cancel);
}
