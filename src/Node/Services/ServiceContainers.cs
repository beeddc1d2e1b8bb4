using Weir.Node.Docker;
using Weir.Node.HostChecks;
using Weir.Protocol.Cluster;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;

namespace Weir.Node.Services;

/// <summary>Asks one engine for its containers.</summary>
internal sealed class ServiceContainers(EngineWatch watch, TimeProvider time)
{
    private static readonly Dictionary<string, IReadOnlyList<string>> Unfiltered = [];

    /// <param name="needsDetails">Selects the containers to inspect and measure.</param>
    /// <returns>Null if the engine has not listed them in time.</returns>
    public async Task<List<ContainerPart>?> ListAsync(Func<ContainerPart, bool> needsDetails)
    {
        using var late = new CancellationTokenSource(ServiceLimits.EngineTimeMax, time);
        List<ContainerPart>? parts = null;
        try
        {
            using var engine = watch.Connect();
            var all = await engine.ListContainersAsync(all: true, Unfiltered, late.Token);
            var listed = all.OrderByDescending(DockerAnswers.IsRunning).Take(ServiceLimits.ContainersMax).ToList();
            parts = listed.ConvertAll(Describe);
            await Task.WhenAll(parts.Zip(listed).Where(pair => needsDetails(pair.First))
                .Take(ServiceLimits.InspectedMax)
                .Select(pair => AddDetailsAsync(engine, pair.Second.ID, pair.First, late.Token)));
            return parts;
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            return parts; // a socket proxy may deny the details, which then stay unknown
        }
    }

    private ContainerPart Describe(ContainerListResponse container)
    {
        var owner = ContainerOwner.Find(container);
        var life = watch.FindLife(container.ID);
        var isRunning = container.IsRunning();
        var part = new ContainerPart
        {
            Name = ContainerOwner.GetName(container), Owner = owner.Service, Project = owner.Project,
            Image = container.Image ?? "", State = container.State ?? "", ExitCode = container.GetExitCode(),
            IsUnhealthy = isRunning && container.IsUnhealthy(),
            HasCrashed = !isRunning && life?.State == LifeState.Crashed,
            IsOneOff = owner.Kind == OwnerKind.ComposeRun || (owner.Kind == OwnerKind.Swarm && !isRunning),
        };
        if (life?.LastExit is not { } exit) return part;
        // Docker forgets the exit code at the next start.
        if (part.ExitCode.Length == 0) part.ExitCode = exit.Code;
        part.ExitAgeMs = GetAgeMs(exit.At);
        part.ExitReason = exit.Verdict switch
        {
            ExitVerdict.Intended => "stopped",
            ExitVerdict.Finished => "finished",
            ExitVerdict.OutOfMemory => "out_of_memory",
            _ => "crashed",
        };
        return part;
    }

    private async Task AddDetailsAsync(DockerEngine engine, string id, ContainerPart part, CancellationToken late)
    {
        var details = await engine.InspectAsync(id, late);
        if (details is null) return;
        part.Restarts = details.RestartCount;
        if (details.GetFinishedAt() > DateTimeOffset.UnixEpoch) part.ExitAgeMs = GetAgeMs(details.GetFinishedAt());
        if (part.State is not ("running" or "paused")) return;
        part.UptimeMs = GetAgeMs(details.GetStartedAt());
        var usage = await engine.ReadUsageAsync(id, late);
        if (usage?.Cpu?.Time?.Nanoseconds > 0) part.CpuNs = usage.Cpu.Time.Nanoseconds;
        if (usage?.Memory?.Bytes > 0) part.MemoryBytes = usage.Memory.GetWorkingSet();
    }

    private long GetAgeMs(DateTimeOffset at) => (long)Math.Max(0, (time.GetUtcNow() - at).TotalMilliseconds);
}
