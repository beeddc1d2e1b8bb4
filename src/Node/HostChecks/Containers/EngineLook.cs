using Weir.Node.Docker;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;

namespace Weir.Node.HostChecks.Containers;

/// <summary>The state of an engine at one time.</summary>
/// <param name="listed">With those that have stopped, the newest first.</param>
/// <param name="at">When they were requested, in milliseconds since the epoch.</param>
internal sealed class EngineLook(IEnumerable<ContainerListResponse> listed, long at)
{
    /// <summary>The running ones first.</summary>
    public IReadOnlyList<ContainerListResponse> Containers { get; } =
        [.. listed.OrderByDescending(DockerAnswers.IsRunning).Take(ContainerLives.ContainersMax)];

    public long At => at;

    /// <summary>It begins a connection, so events may be missing and the engine may have restarted.</summary>
    public bool IsFirst { get; init; }

    public bool IsPodman { get; init; }

    /// <summary>Of the containers that were inspected, by id.</summary>
    public Dictionary<string, ContainerDetails> Details { get; } = [];
}
