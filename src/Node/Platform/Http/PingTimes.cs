namespace Weir.Node.Platform.Http;

/// <summary>Times between pings of HTTP/2, and for their answers.</summary>
internal static class PingTimes
{
    /// <summary>The runtime refuses shorter ones, in clients and in servers.</summary>
    private static readonly TimeSpan Min = TimeSpan.FromSeconds(1);

    public static TimeSpan Round(TimeSpan time) => time < Min ? Min : time;
}
