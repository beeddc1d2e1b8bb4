using Weir.Node.Collect.Docker;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>The state of an engine at one time.</summary>
/// <param name="listed">All containers, including stopped ones, newest first.</param>
/// <param name="at">When the list was requested, in milliseconds since the epoch.</param>
internal sealed class EngineLook(IEnumerable<ContainerListResponse> listed, long at)
{
    /// <summary>The listed containers, with the running ones first.</summary>
    public IReadOnlyList<ContainerListResponse> Containers { get; } =
        [.. listed.OrderByDescending(DockerAnswers.IsRunning).Take(ContainerLives.ContainersMax)];

    public long At => at;

    /// <summary>Whether this is the first poll of a connection, so that events may be missing and the engine may have
    /// restarted.</summary>
    public bool IsFirst { get; init; }

    public bool IsPodman { get; init; }

    /// <summary>The details of the inspected containers, by id.</summary>
    public Dictionary<string, ContainerDetails> Details { get; } = [];
}
