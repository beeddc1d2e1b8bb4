using Weir.Node.Collect.Docker;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>The service that a container belongs to, by the labels of its engine.</summary>
/// <param name="Service">The container's name, if it belongs to none.</param>
/// <param name="Container">"" for a Swarm service, each of whose tasks is a container with a new name.</param>
internal sealed record ContainerOwner(OwnerKind Kind, string Service, string Project, string Container)
{
    /// <summary>The service's key, which is the same for all its containers.</summary>
    public ServiceKey Key => new(Project, Service);

    public static string GetName(ContainerListResponse container) =>
        container.Names?.FirstOrDefault()?.TrimStart('/') ?? container.ID;

    /// <summary>Returns the Compose project from the labels. Unlike <see cref="Project"/>, it is also set for a
    /// container of <c>docker compose run</c>.</summary>
    public static string GetProject(ContainerListResponse container) =>
        container.Labels?.TryGetValue("com.docker.compose.project", out var project) == true ? project ?? "" : "";

    /// <summary>The service that <c>docker compose run</c> was given.</summary>
    public static ServiceKey GetServiceOfRun(Message message) => new(
        message.FindAttribute("com.docker.compose.project") ?? "",
        message.FindAttribute("com.docker.compose.service") ?? Find(message).Service);

    public static ContainerOwner Find(ContainerListResponse container) => Find(container.Labels, GetName(container));

    public static ContainerOwner Find(Message message) =>
        Find(message.Actor?.Attributes, message.FindAttribute("name") ?? message.GetContainerId());

    /// <summary>Whether a container has only some of a Compose service's labels. That applies to the container of a
    /// <c>pre_start</c> hook, and to a <c>docker run</c> container that inherits them from an image that Compose has
    /// built.</summary>
    public static bool IsBesideService(IDictionary<string, string>? labels) =>
        labels?.ContainsKey("com.docker.compose.version") == true && !labels.ContainsKey("com.docker.compose.oneoff")
        && !labels.ContainsKey("com.docker.compose.container-number")
        && !labels.ContainsKey("com.docker.compose.config-hash");

    private static ContainerOwner Find(IDictionary<string, string>? labels, string name)
    {
        if (FindLabel("com.docker.swarm.service.name") is { } swarm) return new(OwnerKind.Swarm, swarm, "", "");
        // The containers of `docker compose run` have the labels of the service, and are not part of it.
        if (FindLabel("com.docker.compose.oneoff") == "True") return new(OwnerKind.ComposeRun, name, "", name);
        if (IsBesideService(labels)) return new(OwnerKind.None, name, "", name);
        return FindLabel("com.docker.compose.service") is { } service
            ? new(OwnerKind.Compose, service, FindLabel("com.docker.compose.project") ?? "", name)
            : new(OwnerKind.None, name, "", name);

        string? FindLabel(string label) =>
            labels is not null && labels.TryGetValue(label, out var value) && value?.Length > 0 ? value : null;
    }
}
