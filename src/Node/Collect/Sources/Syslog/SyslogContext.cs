using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>What the listeners of one component share.</summary>
/// <param name="ForwardTo">Returns the current receivers.</param>
internal sealed record SyslogContext(
    IComponentHost Host, SyslogMetrics Metrics, SyslogPeers Peers, Func<IReadOnlyList<ILogsReceiver>> ForwardTo)
{
    private readonly Lock _gate = new();
    private long _lastReserved;

    /// <summary>Reserves consecutive nanosecond timestamps for the lines of one read. Several connections can be read
    /// at the same instant, and Loki would drop equal lines from two of them if the timestamps were equal
    /// too.</summary>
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
