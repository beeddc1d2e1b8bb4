using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources.Syslog;

/// <summary>What the listeners of one component share.</summary>
/// <param name="ForwardTo">Returns the current receivers.</param>
internal sealed record SyslogContext(
    IComponentHost Host, SyslogMetrics Metrics, SyslogPeers Peers, Func<IReadOnlyList<ILogsReceiver>> ForwardTo)
{
    private readonly Lock _gate = new();
    private long _lastReserved;

    /// <summary>Reserves consecutive nanoseconds for the lines of one read. Connections are read at the same tick, and
    /// Loki would drop a line that two of them send with the same timestamp.</summary>
    /// <returns>The first reserved timestamp, in Unix nanoseconds.</returns>
    public long ReserveTimestamps(int count)
    {
        lock (_gate)
        {
            var first = ArrivalTime.GetNext(_lastReserved, UnixNanoseconds.Of(Host.Time.GetUtcNow()));
            _lastReserved = first + count - 1;
            return first;
        }
    }
}
