using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Watch.HostChecks;

/// <summary>Builds the digest of this node's services: the hashes of the project, service and instance names that
/// <c>weir services NAME</c> accepts. From it, the writers learn which services may run on this node.</summary>
internal static class OwnServices
{
    /// <param name="origins">The origins of the node's lines, whose labels can name a service differently from its
    /// platform.</param>
    /// <returns>Null if there are too many names.</returns>
    public static ServiceDigest? CreateDigest(IServicePlatform[] platforms, List<ServiceOrigin> origins)
    {
        var digest = new ServiceDigest();
        var names = new HashSet<string>();
        foreach (var platform in platforms.Where(platform => !PlatformList.IsUnused(platform, platforms)))
        {
            var instances = platform.ListNames();
            if (instances is null) digest.UnnamedPlatforms.Add(platform.Kind);
            foreach (var (service, instance) in instances ?? [])
                names.UnionWith([service.Scope, service.Name, service.Path, instance]);
        }

        names.Remove("");
        foreach (var origin in origins.FindAll(HasInstance))
            names.UnionWith([origin.Project, origin.Name, new ServiceKey(origin.Project, origin.Name).Path]);
        names.Remove("");
        digest.Names.Add(names.Select(ServiceDigests.Hash).Order());
        return names.Count <= ServiceDigests.NamesMax ? digest : null;

        bool HasInstance(ServiceOrigin origin) =>
            names.Contains(origin.Container.TrimStart('/')) || names.Contains(origin.Name);
    }
}
