using Weir.Node.Collect.Docker;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Asks one engine for its containers.</summary>
internal sealed class ServiceContainers(EngineWatch watch, TimeProvider time)
{
    /// <summary>The limit on containers inspected for one listing.</summary>
    private const int InspectedMax = 32;

    /// <param name="needsDetails">Selects the containers to inspect and measure.</param>
    /// <returns>Null if the engine has not listed its containers in time.</returns>
    public async Task<List<InstancePart>?> ListAsync(Func<InstancePart, bool> needsDetails)
    {
        using var late = new CancellationTokenSource(HostCheckLimits.ListTimeMax, time);
        ContainerListing? listing = null;
        try
        {
            using var engine = watch.Connect();
            var all = await engine.ListAllAsync(late.Token);
            await engine.AddHealthAsync(all, late.Token);
            var now = time.GetUtcNow().ToUnixTimeMilliseconds();
            listing = new ContainerListing(all, watch.CopyRecord(), now, engine.Kind == EngineKind.Podman);
            if (!all.All(listed => ContainerShortfalls.IsKnownState(listed.State))) watch.RequestLook();
            var wanted = listing.Containers.Where(container => container.IsUnclear || needsDetails(container.Part));
            await Task.WhenAll(wanted.OrderBy(container => (container.Part.IsOptional, !container.IsUnclear))
                .Take(InspectedMax)
                .Select(container => AddDetailsAsync(engine, container, needsDetails(container.Part), late.Token)));
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // A socket proxy may deny the details, which then stay unknown.
        }

        return listing?.Complete();
    }

    private async Task AddDetailsAsync(
        DockerEngine engine, ListedContainer container, bool isMeasured, CancellationToken late)
    {
        var part = container.Part;
        var details = await engine.InspectAsync(container.Listed.ID, late);
        if (details is null) return;
        part.Restarts = details.RestartCount;
        if (details.GetFinishedAt() > DateTimeOffset.UnixEpoch) part.ExitAgeMs = GetAgeMs(details.GetFinishedAt());
        // Read the start error of an exited container only on Docker. Podman also stores the errors of other commands
        // in that field.
        var isDocker = engine.Kind != EngineKind.Podman;
        if (part.State == "created" || (part.State == "exited" && isDocker))
        {
            var error = ContainerConditions.GetCause(details);
            if (isDocker && error.Length > 0 && part.Cause.Length == 0 && !part.IsOptional) watch.RequestLook();
            part.Cause = error;
        }

        if (!isMeasured || part.State is not ("running" or "paused")) return;
        part.UptimeMs = GetAgeMs(details.GetStartedAt());
        var usage = await engine.ReadUsageAsync(container.Listed.ID, late);
        if (usage?.Cpu?.Time?.Nanoseconds > 0) part.CpuNs = usage.Cpu.Time.Nanoseconds;
        if (usage?.Memory?.Bytes > 0) part.MemoryBytes = usage.Memory.GetWorkingSet();
    }

    private long GetAgeMs(DateTimeOffset at) => (long)Math.Max(0, (time.GetUtcNow() - at).TotalMilliseconds);
}
