using System.Text.Json;
using Weir.Node.Collect.Docker;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>The requests with which the state of containers is read.</summary>
internal static class EngineQueries
{
    private static readonly Dictionary<string, IReadOnlyList<string>> Unfiltered = [];

    public static Task<IReadOnlyList<ContainerListResponse>> ListAllAsync(
        this DockerEngine engine, CancellationToken cancel) =>
        engine.ListContainersAsync(all: true, Unfiltered, cancel);

    public static Task<IReadOnlyList<ContainerListResponse>> ListMatchingAsync(
        this DockerEngine engine, string filter, string value, CancellationToken cancel) =>
        engine.ListContainersAsync(all: false, new Dictionary<string, IReadOnlyList<string>> { [filter] = [value] },
            cancel);

    /// <summary>Appends the health to the status of Podman's containers. Podman omits it from the status, but can
    /// filter by it.</summary>
    public static async Task AddHealthAsync(
        this DockerEngine engine, IReadOnlyList<ContainerListResponse> containers, CancellationToken cancel)
    {
        if (engine.Kind != EngineKind.Podman) return;
        // Ask for "starting" first, so that a container that turns unhealthy between the two requests is in one of the
        // results.
        string[] results = ["starting", "unhealthy"];
        foreach (var result in results)
        {
            var matching = await engine.ListMatchingAsync("health", result, cancel);
            foreach (var container in containers.IntersectBy(matching.Select(match => match.ID), listed => listed.ID))
                container.Status += $" ({result})";
        }
    }

    /// <returns>Null if the container is gone, if the response is an HTTP error (as from a socket proxy) or invalid
    /// JSON, or if the request times out because the container hangs.</returns>
    public static async Task<ContainerDetails?> TryInspectAsync(
        this DockerEngine engine, string id, CancellationToken cancel)
    {
        try
        {
            return await engine.InspectAsync(id, cancel);
        }
        catch (DockerException failure)
            when (failure.Status is not null || failure.InnerException is TimeoutException or JsonException)
        {
            return null;
        }
    }
}
