using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Extension methods that query the stored container records.</summary>
internal static class ContainerRecords
{
    /// <inheritdoc cref="ContainerOwner.Key"/>
    public static ServiceKey GetServiceKey(this ContainerRecord container) => new(container.Project, container.Service);

    public static bool IsUp(this ContainerRecord container) =>
        container.Phase is ContainerPhase.Running or ContainerPhase.Restarting;

    public static bool HasFailed(this ContainerRecord container) => container.Phase is ContainerPhase.Crashed
        or ContainerPhase.FailedToStart or ContainerPhase.Lost or ContainerPhase.ShutDown or ContainerPhase.Unexplained;

    /// <summary>Whether the container belongs to a Compose service, or is standalone and is not known to lack a restart
    /// policy.</summary>
    public static bool MayBeService(this ContainerRecord container) => container.Kind == OwnerKind.Compose
        || (container.Kind == OwnerKind.None && !container.LacksRestartPolicy);

    /// <returns>False if either version is unknown.</returns>
    public static bool HasVersion(this ContainerRecord container, ServiceVersion? version) =>
        Deploys.IsKnownSame(container.Version, version);

    public static ServiceRecord? FindService(this EngineRecord record, ServiceKey key) =>
        record.Services.GetValueOrDefault(key.Path);

    public static bool HasContainer(this EngineRecord record, ServiceKey key) =>
        record.Containers.Values.Any(container => container.GetServiceKey() == key);

    public static bool Expects(this EngineRecord record, ContainerRecord container) =>
        record.FindService(container.GetServiceKey())?.IsRetired == false;

    /// <summary>Whether another project has a service of this name.</summary>
    public static bool HasNamesake(this EngineRecord record, string project, string service) =>
        record.Containers.Values.Any(other => other.Service == service && other.Project != project);
}
