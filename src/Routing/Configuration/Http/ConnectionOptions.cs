namespace Weir.Routing.Configuration.Http;

/// <summary>How a client keeps its connections, for the components that have arguments for it.</summary>
public sealed record ConnectionOptions
{
    /// <summary>To one server; 0 for no limit.</summary>
    public int CountMax { get; init; }

    /// <summary>A connection without a request for this long is closed; zero for the usual time.</summary>
    public TimeSpan IdleMax { get; init; }

    /// <summary>Whether each connection carries one request.</summary>
    public bool AreUsedOnce { get; init; }

    /// <summary>A connection of HTTP/2 that is silent for this long is pinged; zero for never.</summary>
    public TimeSpan PingDelay { get; init; }

    /// <summary>Without an answer to a ping for this long, the connection is closed; zero for the usual time.</summary>
    public TimeSpan PingTimeout { get; init; }

    /// <summary>Whether connections without a request are pinged too.</summary>
    public bool PingsIdle { get; init; }

    /// <summary>Whether cookies of answers are sent back, which keeps a client at one server of a balancer.</summary>
    public bool KeepsCookies { get; init; }
}
