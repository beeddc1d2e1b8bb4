using System.Text;
using Docker.DotNet.Models;
using Weir.Node.Collect.Docker;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>A running container as the engine knows it.</summary>
/// <param name="Details">The inspect result from when the container was first seen after its start or last
/// rename.</param>
internal sealed record EngineContainer(ContainerListResponse Summary, ContainerDetails Details)
{
    /// <summary>1 if the container is healthy, 0 if it is starting or unhealthy, and -1 if it has no health
    /// check.</summary>
    public int Health =>
        Summary.Status.Contains("(healthy)", StringComparison.Ordinal) ? 1
        : Summary.Status.Contains("(unhealthy)", StringComparison.Ordinal)
            || Summary.Status.Contains("(health: starting)", StringComparison.Ordinal) ? 0
        : -1;

    /// <summary>The image name that the container was started with. It is taken from the inspect result, because
    /// Docker's container list shows a digest instead once the tag has moved to a newer image.</summary>
    public string Image => Details.Config?.Image is { Length: > 0 } name ? name : Summary.Image;

    /// <summary>Whether the container has its own network. A shared network would otherwise be counted twice.</summary>
    public bool HasNetwork => !ContainerTargets.SharesNetwork(Summary);

    /// <summary>The host PID of the container's main process, or 0 if it is not running.</summary>
    public int Pid => (int)(Details.State?.Pid ?? 0);
}

/// <summary>Lists an engine's running containers. It makes one request per scrape, plus one for each newly started or
/// renamed container.</summary>
/// <param name="open">Connects to the engine. It is called for each scrape, so that no connection stays open in
/// between.</param>
/// <param name="proc">The path of the host's <c>/proc</c>.</param>
internal sealed class EngineContainers(Func<DockerEngine> open, string proc)
{
    private static readonly Dictionary<string, IReadOnlyList<string>> NoFilter = [];

    private Dictionary<string, EngineContainer> _known = new(StringComparer.Ordinal);
    private byte[] _text = new byte[4096];

    /// <summary>The engine's information. Its fields are empty until the engine has responded.</summary>
    public EngineInfo Info { get; private set; } = new();

    /// <returns>The running containers by id.</returns>
    /// <exception cref="DockerException">The engine does not answer.</exception>
    public async ValueTask<IReadOnlyDictionary<string, EngineContainer>> ListAsync(CancellationToken cancel)
    {
        using var engine = open();
        if (Info.ServerVersion.Length == 0) Info = await engine.ReadInfoAsync(cancel);
        var running = new Dictionary<string, EngineContainer>(StringComparer.Ordinal);
        foreach (var summary in await engine.ListContainersAsync(all: false, NoFilter, cancel))
        {
            var details = _known.TryGetValue(summary.ID, out var known) && IsRunning(known)
                && (known.Summary.Names ?? []).SequenceEqual(summary.Names ?? [])
                ? known.Details
                : await engine.InspectAsync(summary.ID, cancel);
            if (details is not null) running[summary.ID] = new EngineContainer(summary, details);
        }

        return _known = running;
    }

    // Checks that the cached PID still belongs to the container. After a restart, the container has a new main process.
    private bool IsRunning(EngineContainer container) =>
        KernelFolder.TryOpen($"{proc}/{container.Pid}", out var process)
        && IsOf(process, container.Summary.ID);

    private bool IsOf(KernelFolder process, string id)
    {
        using (process)
            return process.TryRead("cgroup"u8, ref _text, out var cgroups)
                && cgroups.IndexOf(Encoding.ASCII.GetBytes(id)) >= 0;
    }
}
