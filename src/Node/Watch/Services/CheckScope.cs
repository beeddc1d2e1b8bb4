using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Watch.Services;

/// <summary>Decides which missing nodes and platforms keep <c>weir services --check</c> from passing. Pure.</summary>
internal sealed class CheckScope
{
    private readonly string _wanted;
    private readonly HashSet<string> _rows;
    private readonly HashSet<uint> _names;
    private readonly HashSet<PlatformKind> _platforms;
    private readonly bool _hasWatcher;

    /// <param name="rows">The rows that the requested name selects on the nodes that answered.</param>
    public CheckScope(string wanted, List<ServiceRow> rows, IEnumerable<NodeServices> answers)
    {
        _wanted = wanted;
        _rows = [.. rows.Select(row => row.Name)];
        var keys = rows.Select(row => new ServiceKey(row.Project ?? "", row.Name)).ToHashSet();
        var instances = answers.SelectMany(node => node.Report.Services)
            .Where(part => keys.Contains(new ServiceKey(part.Project, part.Name)))
            .SelectMany(part => part.Containers).ToList();
        _hasWatcher = instances.Exists(instance => instance.Platform == PlatformKind.Kubernetes);
        // Add the names of the services that own the selected containers, because a container's name selects its whole
        // service.
        var paths = instances.Select(instance => new ServiceKey(instance.Project, instance.Owner).Path);
        _names = [.. paths.Append(wanted).Select(ServiceDigests.Hash)];
        _platforms = [PlatformKind.Containers];
        if (wanted.Length == 0)
        {
            _platforms.Add(PlatformKind.Kubernetes);
            return;
        }

        _platforms.UnionWith(
            instances.Count > 0 ? instances.Select(instance => instance.Platform) : Enum.GetValues<PlatformKind>());
    }

    /// <summary>Whether the check may cover Kubernetes workloads, but no node that watches them has answered.</summary>
    public bool LacksWatcher => !_hasWatcher && _platforms.Contains(PlatformKind.Kubernetes);

    /// <summary>Whether the node is absent and may run a selected service.</summary>
    public bool Lacks(Member node)
    {
        if (node.Absence is null || node.Absence.Status == HostStatus.Retired) return false;
        var digest = node.Absence.Services ?? ServiceDigests.Find(node);
        if (digest is null) return true;
        // Ignore an absent node that watched Kubernetes if another such node has answered. Its pod is often replaced,
        // and the successor watches the same cluster.
        var unnamed = digest.UnnamedPlatforms.Where(kind => kind != PlatformKind.Kubernetes || !_hasWatcher);
        if (_platforms.Overlaps(unnamed)) return true;
        return _wanted.Length == 0 ? digest.Names.Count > 0 : _names.Overlaps(digest.Names);
    }

    /// <returns>The platforms that have not answered on this node, and may run a selected service.</returns>
    public IEnumerable<PlatformKind> ListUnchecked(ServiceReport report)
    {
        var readsSelected = report.Services.Any(part => part.IsRead && _rows.Contains(part.Name));
        return report.UncheckedPlatforms.Intersect(_platforms).Where(kind => kind switch
        {
            PlatformKind.Containers => false, // the node's report already lists an unresponsive engine in its Gaps
            // Kubernetes counts even if this node reads no lines of the selected services, because other nodes read the
            // pods' logs.
            PlatformKind.Kubernetes => true,
            _ => readsSelected,
        });
    }
}
