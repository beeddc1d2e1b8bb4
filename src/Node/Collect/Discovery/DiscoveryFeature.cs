using Weir.Node.Features;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Discovery;

/// <summary>Finds targets in files, over HTTP, in DNS and among processes.</summary>
internal sealed class DiscoveryFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["discovery.dns"] = host => new DnsTargets(
            host, new DnsResolver(ResolverSettings.OfSystem, Random.Shared, node.Time)),
        ["discovery.file"] = host => new FileTargets(host, node.Watches),
        ["discovery.http"] = host => new HttpTargets(host),
        ["discovery.process"] = host => new ProcessTargets(host),
        ["discovery.relabel"] = host => new DiscoveryRelabelComponent(host),
    };
}
