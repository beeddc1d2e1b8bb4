using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;

namespace Weir.Routing.Cluster.Overview;

/// <summary>The traffic of one signal in the whole cluster.</summary>
/// <param name="Signal"><c>lines</c>, <c>samples</c> or <c>spans</c>.</param>
/// <param name="Read">Items read per second.</param>
/// <param name="Delivered">Items delivered per second.</param>
/// <param name="Waiting">The backlog; null if it is unknown.</param>
public sealed record SignalTraffic(string Signal, double Read, double Delivered, long? Waiting)
{
    /// <returns>Lines, and the other signals that are in use.</returns>
    internal static IReadOnlyList<SignalTraffic> Sum(ClusterFacts facts, WaitingAmount backlog)
    {
        List<TrafficState> nodes = [.. facts.Shown.Select(member => member.State.Traffic).OfType<TrafficState>()];
        var signals = new List<SignalTraffic>();
        Add(SignalNames.Lines, one => one.ReadLines - one.ReadSamples - one.ReadSpans,
            one => one.DeliveredLines - one.DeliveredSamples - one.DeliveredSpans);
        Add(SignalNames.Samples, one => one.ReadSamples, one => one.DeliveredSamples);
        Add(SignalNames.Spans, one => one.ReadSpans, one => one.DeliveredSpans);
        return signals;

        void Add(string signal, Func<TrafficState, double> read, Func<TrafficState, double> delivered)
        {
            var total = facts.Lines?.Signals.FirstOrDefault(one => one.Signal == signal)?.Total;
            var sum = new SignalTraffic(
                signal, AddUp(read), AddUp(delivered), backlog.Lines > 0 ? total?.Waiting.Lines ?? 0 : backlog.Lines);
            if (signal == SignalNames.Lines || total is not null || sum.Read + sum.Delivered > 0) signals.Add(sum);
        }

        double AddUp(Func<TrafficState, double> rate) =>
            Math.Round(nodes.Select(rate).Where(one => double.IsFinite(one) && one > 0).Sum(), 1);
    }
}
