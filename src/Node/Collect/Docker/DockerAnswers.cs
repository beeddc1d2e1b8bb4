using System.Text;
using Docker.DotNet.Models;
using Weir.Protocol.Time;

namespace Weir.Node.Collect.Docker;

/// <summary>Reads values from the models of Docker.DotNet. An engine may omit any of their fields.</summary>
internal static class DockerAnswers
{
    /// <summary>Paused and restarting containers count as running, as in <c>docker ps</c>.</summary>
    public static bool IsRunning(this ContainerListResponse container) =>
        container.State is "running" or "paused" or "restarting";

    public static bool IsUnhealthy(this ContainerListResponse container) =>
        container.Status?.Contains("(unhealthy)", StringComparison.Ordinal) == true;

    /// <returns>The code in a status such as <c>Exited (1) 2 hours ago</c>; "" if it has none.</returns>
    public static string GetExitCode(this ContainerListResponse container) =>
        container.Status?.Split('(', ')') is ["Exited " or "Restarting ", var code, ..] ? code : "";

    /// <returns>bridge, host, none, a network's name, or <c>container:ID</c>.</returns>
    public static string GetNetworkMode(this ContainerListResponse container) =>
        container.HostConfig?.NetworkMode ?? "";

    /// <returns>The IPv4 address, or else the IPv6 address, or "" if there is neither.</returns>
    public static string GetAddress(this EndpointSettings network) =>
        network.IPAddress is { Length: > 0 } address ? address : network.GlobalIPv6Address ?? "";

    /// <summary>Converts a parsed time to UTC. The JSON parser returns local time if the text has a zone
    /// offset.</summary>
    public static DateTimeOffset ToMoment(this DateTime time) => new(time.ToUniversalTime());

    /// <returns>The year 1 if the container has never run.</returns>
    public static DateTimeOffset GetStartedAt(this ContainerDetails container) =>
        ReadTime(container.State?.StartedAt);

    /// <returns>The year 1 if the container has never stopped.</returns>
    public static DateTimeOffset GetFinishedAt(this ContainerDetails container) =>
        ReadTime(container.State?.FinishedAt);

    public static bool HasRestartPolicy(this ContainerDetails container) =>
        container.HostConfig?.RestartPolicy?.Name is not (null or "" or "no");

    /// <returns>Why the container's last start failed, without the prefixes of containerd and runc, or "" if it did not
    /// fail.</returns>
    public static string GetStartError(this ContainerDetails? container)
    {
        const string Suffix = ": unknown"; // containerd appends this error class
        var error = (container?.State?.Error ?? "").Split("unable to start container process: ")[^1];
        return error.EndsWith(Suffix, StringComparison.Ordinal) ? error[..^Suffix.Length] : error;
    }

    /// <returns>The container that the event is about; "" when it is about none.</returns>
    public static string GetContainerId(this Message change) => change switch
    {
        { Type: "container", Actor.ID: { } id } => id,
        { Actor.Attributes: { } attributes } when attributes.TryGetValue("container", out var id) => id ?? "",
        // In Podman's network events, the actor is the container, and the network is an attribute.
        { Actor: { ID: { } id, Attributes: { } attributes } } when attributes.ContainsKey("network") => id,
        _ => "",
    };

    public static string? FindAttribute(this Message change, string name) =>
        change.Actor?.Attributes is { } all && all.TryGetValue(name, out var value) ? value : null;

    /// <returns>Milliseconds since the epoch, on the engine's clock; null if the event has no time.</returns>
    public static long? GetTimeMs(this Message change) =>
        change.TimeNano > 0 ? change.TimeNano / UnixNanoseconds.PerMillisecond : null;

    /// <returns>The exit code as text, or "" if the event has none.</returns>
    public static string GetExitCode(this Message exit) =>
        exit.FindAttribute("exitCode") ?? exit.FindAttribute("containerExitCode") ?? "";

    private static DateTimeOffset ReadTime(string? text) =>
        Rfc3339.TryParse(Encoding.ASCII.GetBytes(text ?? ""), out var time) ? UnixNanoseconds.ToTime(time) : default;
}
