namespace Weir.Routing.Configuration.Http;

/// <summary>Connection pool settings of an HTTP client. Only some components have arguments for them.</summary>
public sealed record ConnectionOptions
{
    /// <summary>The maximum number of connections to one server; 0 for no limit.</summary>
    public int CountMax { get; init; }

    /// <summary>A connection that is idle for this long is closed; zero for the default.</summary>
    public TimeSpan IdleMax { get; init; }

    /// <summary>Whether each connection is closed after one request.</summary>
    public bool AreUsedOnce { get; init; }

    /// <summary>An HTTP/2 connection that is silent for this long is pinged; zero for never.</summary>
    public TimeSpan PingDelay { get; init; }

    /// <summary>The connection is closed if a ping is not answered within this time; zero for the default.</summary>
    public TimeSpan PingTimeout { get; init; }

    /// <summary>Whether connections without a request are pinged too.</summary>
    public bool PingsIdle { get; init; }

    /// <summary>Whether cookies from responses are sent back, which keeps a client on one server behind a load
    /// balancer.</summary>
    public bool KeepsCookies { get; init; }
}
