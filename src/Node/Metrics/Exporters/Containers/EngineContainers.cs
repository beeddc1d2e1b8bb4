using System.Text;
using Docker.DotNet.Models;
using Weir.Node.Docker;
using Weir.Node.Platform.Linux;

namespace Weir.Node.Metrics.Exporters.Containers;

/// <summary>A running container as the engine knows it.</summary>
/// <param name="Details">As they were when it started or was renamed.</param>
internal sealed record EngineContainer(ContainerListResponse Summary, ContainerDetails Details)
{
    /// <summary>1 healthy, 0 not yet or not, -1 when nothing checks it.</summary>
    public int Health =>
        Summary.Status.Contains("(healthy)", StringComparison.Ordinal) ? 1
        : Summary.Status.Contains("(unhealthy)", StringComparison.Ordinal)
            || Summary.Status.Contains("(health: starting)", StringComparison.Ordinal) ? 0
        : -1;

    /// <summary>The name it was started with. The summary has a digest instead, once the tag names a newer image.
    /// </summary>
    public string Image => Details.Config?.Image is { Length: > 0 } name ? name : Summary.Image;

    /// <summary>Containers that share the network of another are not counted twice.</summary>
    public bool HasNetwork => !ContainerTargets.SharesNetwork(Summary);

    /// <summary>Its first process, as the engine's host numbers it; 0 when it does not run.</summary>
    public int Pid => (int)(Details.State?.Pid ?? 0);
}

/// <summary>The running containers of an engine: one request a page, and one for each container that started
/// or was renamed since.</summary>
/// <param name="open">Connects to the engine; done for each page, so that nothing is kept open between them.</param>
/// <param name="proc">Where the kernel's process files are.</param>
internal sealed class EngineContainers(Func<DockerEngine> open, string proc)
{
    private static readonly Dictionary<string, IReadOnlyList<string>> NoFilter = [];

    private Dictionary<string, EngineContainer> _known = new(StringComparer.Ordinal);
    private byte[] _text = new byte[4096];

    /// <summary>Empty until the engine has answered.</summary>
    public EngineInfo Info { get; private set; } = new();

    /// <returns>By id.</returns>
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

    // A container that was started again has another first process.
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
