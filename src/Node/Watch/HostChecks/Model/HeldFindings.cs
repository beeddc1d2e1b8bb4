using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Watch.HostChecks.Model;

/// <summary>Writes and reads <see cref="ClusterReport.Held"/>: the hashes of the findings that must stay open, because
/// no recovery is confirmed.</summary>
internal static class HeldFindings
{
    public static uint Hash(HostCheck check, ServiceKey service) => ServiceDigests.Hash($"{(int)check}/{service.Path}");

    public static bool Contains(ClusterReport report, HostCheck check, ServiceKey service) =>
        report.Held.Contains(Hash(check, service))
        || report.Held.Contains(Hash(check, new ServiceKey(service.Scope, "")))
        || report.Held.Contains(Hash(check, new ServiceKey("", "")));
}
