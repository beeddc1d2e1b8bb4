using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Calls;

/// <summary>Decides whether a node's state needs to be reported. A node of a fleet reports only after a
/// change.</summary>
internal sealed class StateNews(TimeProvider time)
{
    private NodeState? _reported;
    private long _reportedAt;

    /// <summary>Shortest time between two reports.</summary>
    public TimeSpan Gap { get; set; }

    /// <returns>True if the state should be reported. It then counts as reported.</returns>
    public bool TryReport(NodeState state)
    {
        var plain = WithoutNoise(state);
        if (plain.Equals(_reported)) return false;
        // Report draining and changes of the managed configuration at once. A rollout waits for the latter.
        var isUrgent = state.IsDraining || !Equals(state.Managed, _reported?.Managed);
        if (_reported is not null && !isUrgent && time.GetElapsedTime(_reportedAt) < Gap) return false;
        (_reported, _reportedAt) = (plain, time.GetTimestamp());
        return true;
    }

    /// <summary>Returns a copy of the state for comparing it with the last report. The sequence number and the clocks
    /// are cleared, because they always change. The average rates are rounded, because they keep changing for minutes
    /// after the traffic has stopped.</summary>
    private static NodeState WithoutNoise(NodeState state)
    {
        var plain = state.Clone();
        plain.Sequence = plain.UptimeMs = plain.ClockMs = 0;
        foreach (var lane in plain.Lanes) lane.BytesPerSecond = Round(lane.BytesPerSecond);
        if (plain.Traffic is { } rates)
        {
            (rates.ReadLines, rates.ReadBytes) = (Round(rates.ReadLines), Round(rates.ReadBytes));
            (rates.DeliveredLines, rates.DeliveredBytes) = (Round(rates.DeliveredLines), Round(rates.DeliveredBytes));
            (rates.ReadSamples, rates.DeliveredSamples) = (Round(rates.ReadSamples), Round(rates.DeliveredSamples));
            (rates.ReadSpans, rates.DeliveredSpans) = (Round(rates.ReadSpans), Round(rates.DeliveredSpans));
        }

        return plain;

        static double Round(double rate) => Math.Round(rate, 1);
    }
}
