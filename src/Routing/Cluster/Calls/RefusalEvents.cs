using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Calls;

/// <summary>Counts and logs a writer's rejections, on the writer or on the rejected host. Thread-safe.</summary>
internal sealed class RefusalEvents(NodeEvents node, TimeProvider time)
{
    /// <summary>Each reason is logged at most once per this interval, because a rejected host keeps retrying.</summary>
    private static readonly TimeSpan LogEvery = TimeSpan.FromMinutes(1);

    private readonly Dictionary<(string Side, string Reason), long> _loggedAt = [];

    private readonly MetricFamily _refusals = node.Metrics.Counter(
        "weir_fleet_refusals_total", "Requests that this node rejected as a writer, or that a writer rejected from "
            + "this host.", "side", "reason");

    /// <param name="caller">The name or address of the rejected node.</param>
    public void Refused(Refusal refusal, string caller) => Note("writer", refusal, new LogField("host", caller));

    public void WasRefused(Refusal refusal, string writer) => Note("host", refusal, new LogField("writer", writer));

    private void Note(string side, Refusal refusal, LogField peer)
    {
        _refusals.With(side, refusal.Reason).Increment();
        lock (_loggedAt)
        {
            if (_loggedAt.TryGetValue((side, refusal.Reason), out var at) && time.GetElapsedTime(at) < LogEvery) return;
            _loggedAt[(side, refusal.Reason)] = time.GetTimestamp();
        }

        node.Log.Write(LogSeverity.Warn, "cluster", refusal.Text, peer, new LogField("reason", refusal.Reason));
    }
}
