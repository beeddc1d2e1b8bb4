namespace Weir.Node.OperatingSystem.Http;

/// <summary>Adjusts the intervals and timeouts of HTTP/2 pings to the runtime's limits.</summary>
internal static class PingTimes
{
    /// <summary>The shortest ping interval or timeout that the runtime accepts, in both clients and servers.</summary>
    private static readonly TimeSpan Min = TimeSpan.FromSeconds(1);

    public static TimeSpan Round(TimeSpan time) => time < Min ? Min : time;
}
