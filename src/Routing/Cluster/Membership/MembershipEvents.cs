using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Membership;

/// <summary>Metrics and log messages about cluster membership and messages between nodes.</summary>
internal sealed class MembershipEvents(NodeEvents node)
{
    private readonly MetricFamily _nodeMessagesSkipped = node.Metrics.Counter(
        "weir_cluster_messages_skipped_total", "Messages from other nodes that were skipped.", "reason");

    private readonly Metric _members =
        node.Metrics.Gauge("weir_cluster_members", "Nodes that are alive, this one included.").With();

    private readonly Metric _liveWriters =
        node.Metrics.Gauge("weir_cluster_writers", "Live writers that can own shards.").With();

    /// <summary>Counts a message from a node that was skipped, for example because it was malformed or late. Other
    /// messages are not affected.</summary>
    /// <param name="reason">The value of the metric's <c>reason</c> label.</param>
    public void NodeMessageSkipped(string reason, string detail)
    {
        var counted = _nodeMessagesSkipped.With(reason);
        // Log only the first occurrence of each reason. The counter shows the rest.
        if (counted.Value == 0)
        {
            node.Log.Write(LogSeverity.Warn, "cluster", "a message from a node was skipped",
                new("reason", reason), new("detail", detail));
        }

        counted.Increment();
    }

    public void MembersCounted(int members, int writers)
    {
        _members.Set(members);
        _liveWriters.Set(writers);
    }

    public void MemberJoined(string id, string name, string version) =>
        node.Log.Write(LogSeverity.Info, "cluster", "a node is here",
            new("node", id), new("name", name), new("version", version));

    public void MemberLost(string id, string name, bool hasLeft) => node.Log.Write(
        hasLeft ? LogSeverity.Info : LogSeverity.Warn, "cluster",
        hasLeft ? "a node has left" : "a node stopped reporting and is considered down",
            new("node", id), new("name", name));

    public void NodeIdTaken(string id)
    {
        var counted = _nodeMessagesSkipped.With("same_id");
        if (counted.Value == 0)
        {
            node.Log.Write(LogSeverity.Error, "cluster",
                "another node has this node's id: was its storage folder copied? Remove node-id from one of the copies",
                new LogField("node", id));
        }

        counted.Increment();
    }
}
