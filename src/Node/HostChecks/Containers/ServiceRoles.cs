using Weir.Node.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.HostChecks.Containers;

/// <summary>Tells servers from jobs, which Compose does not declare. The first end of a service decides.</summary>
internal static class ServiceRoles
{
    /// <summary>Call it when the container's exit is known not to be part of a shutdown, or to be requested.</summary>
    public static void NoteEnd(EngineRecord record, ContainerRecord container)
    {
        var service = record.FindService(container.GetServiceKey());
        if (service?.Role != ServiceRole.Unknown) return;
        if (container.ExitReason == "stopped") service.Role = ServiceRole.Server;
        if (container.ExitReason == "finished") service.Role = ServiceRole.Job;
    }

    /// <summary>A service whose success another one awaits is a job, even if somebody has once stopped it.</summary>
    public static void NoteDependencies(EngineRecord record, string project, IDictionary<string, string>? labels)
    {
        string? dependencies = null;
        labels?.TryGetValue("com.docker.compose.depends_on", out dependencies);
        foreach (var dependency in dependencies?.Split(',') ?? [])
        {
            if (dependency.Split(':') is [var name, "service_completed_successfully", ..])
                record.FindService(new ServiceKey(project, name))?.Role = ServiceRole.Job;
        }
    }

    public static bool IsServer(EngineRecord record, ContainerRecord container) =>
        container.MayBeService() && record.FindService(container.GetServiceKey())?.Role == ServiceRole.Server;

    /// <summary>Whether it is a server that has exited with 0 unasked. Podman may not report a stop, so the answer
    /// holds only for Docker.</summary>
    public static bool HasEndedByItself(EngineRecord record, ContainerRecord container) =>
        container.Phase is ContainerPhase.Stopping or ContainerPhase.Ended && container.ExitReason == "finished"
        && IsServer(record, container);
}
