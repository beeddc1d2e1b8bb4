using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Classifies each service as a server, which runs until it is stopped, or a job, which ends by itself.
/// Compose does not declare this. If the service's first regular exit is a requested stop, it is a server, and if it is
/// an exit with 0, it is a job. Later runs can show that a supposed server was an interrupted job.</summary>
internal static class ServiceRoles
{
    public static void NoteExit(EngineRecord record, ContainerRecord container)
    {
        var service = record.FindService(container.GetServiceKey());
        if (service is null) return;
        // Two successful exits in a row suggest a job, but only if this container was created after the previous one
        // had finished. The replicas of a broken release can also exit with 0 one after another, but they are created
        // together.
        container.FollowsSuccess = service.FinishedAt > 0 && container.CreatedAt >= service.FinishedAt;
        service.FinishedAt = container.ExitReason == "finished" ? container.ExitAt : 0;
        if (container.ExitReason == "stopped") service.StoppedVersion = container.Version;
    }

    /// <summary>Classifies the service by its container's exit. Call this once the exit is known to be requested, or
    /// not to be part of a shutdown.</summary>
    public static void NoteEnd(EngineRecord record, ContainerRecord container)
    {
        var service = record.FindService(container.GetServiceKey());
        if (IsInterruptedJob(record, container)) service?.Role = ServiceRole.Job;
        if (service?.Role != ServiceRole.Unknown) return;
        if (container.ExitReason == "stopped") service.Role = ServiceRole.Server;
        if (container.ExitReason == "finished") service.Role = ServiceRole.Job;
    }

    /// <summary>Classifies a service as a job if another service waits for its success, even if it was once stopped
    /// manually.</summary>
    public static void NoteDependencies(EngineRecord record, string project, IDictionary<string, string>? labels)
    {
        foreach (var dependency in ComposeDependency.ReadLabel(labels).Select(ComposeDependency.Parse))
        {
            var service = record.FindService(new ServiceKey(project, dependency.Service));
            if (dependency.AwaitsSuccess) service?.Role = ServiceRole.Job;
        }
    }

    public static bool IsServer(EngineRecord record, ContainerRecord container) =>
        container.MayBeService() && record.FindService(container.GetServiceKey())?.Role == ServiceRole.Server;

    /// <summary>Whether the container is a server that exited with 0 without being stopped. Podman may not report a
    /// stop, so the result is valid only for Docker.</summary>
    public static bool HasEndedByItself(EngineRecord record, ContainerRecord container) =>
        container.Phase is ContainerPhase.Stopping or ContainerPhase.Ended && container.ExitReason == "finished"
        && IsServer(record, container) && !IsInterruptedJob(record, container);

    /// <summary>Whether a supposed server is really a job. The container must have no restart policy and must have
    /// finished with 0. In addition, either the same version was once stopped, or the service's previous container
    /// finished with 0 too.</summary>
    private static bool IsInterruptedJob(EngineRecord record, ContainerRecord container)
    {
        if (container.ExitReason != "finished" || !container.LacksRestartPolicy) return false;
        var stopped = record.FindService(container.GetServiceKey())?.StoppedVersion;
        return container.FollowsSuccess || container.HasVersion(stopped);
    }
}
