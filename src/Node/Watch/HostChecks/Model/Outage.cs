using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Model;

/// <summary>A service that should be running and is not. Times are milliseconds since the epoch.</summary>
/// <param name="Instance">The name of the instance that has the condition.</param>
/// <param name="Since">When the condition began, or will begin unless the service starts.</param>
internal sealed record Outage(
    PlatformKind Platform, ServiceKey Service, string Instance, ServiceCondition Condition, long Since)
{
    /// <summary>If false, the outage neither raises nor resolves an alert.</summary>
    public bool IsAnnounced { get; init; } = true;

    /// <summary>The instance no longer exists.</summary>
    public bool IsPruned { get; init; }

    /// <summary>A short detail, such as the exit code.</summary>
    public string Detail { get; init; } = "";

    /// <summary>The platform's own explanation.</summary>
    public string Cause { get; init; } = "";

    /// <summary>The number of failures.</summary>
    public int Count { get; init; } = 1;

    /// <summary>The time of the first failure; 0 if the platform reports none, as for a container that failed to
    /// start.</summary>
    public long FirstAt { get; init; }

    public long LastAt { get; init; }

    /// <summary>The finding quotes no line from before this time; 0 if it is unknown.</summary>
    public long RunStartedAt { get; init; }

    /// <summary>The finding quotes no line from after this time; 0 stands for a second after <see cref="LastAt"/>.
    /// </summary>
    public long RunEndedAt { get; init; }
}
