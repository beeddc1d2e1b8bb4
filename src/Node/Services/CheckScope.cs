using Weir.Node.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Services;

/// <summary>Decides which gaps in a list keep a check from passing. It is pure.</summary>
internal sealed class CheckScope
{
    private readonly string _wanted;
    private readonly HashSet<string> _rows;
    private readonly HashSet<uint> _names;
    private readonly HashSet<PlatformKind> _platforms;

    /// <param name="rows">Those that the name has selected on the nodes that answered.</param>
    public CheckScope(string wanted, List<ServiceRow> rows, IEnumerable<NodeServices> answers)
    {
        _wanted = wanted;
        _rows = [.. rows.Select(row => row.Name)];
        var keys = rows.Select(row => new ServiceKey(row.Project ?? "", row.Name)).ToHashSet();
        var instances = answers.SelectMany(node => node.Report.Services)
            .Where(part => keys.Contains(new ServiceKey(part.Project, part.Name)))
            .SelectMany(part => part.Containers).ToList();
        // The name of one container selects its whole service.
        var paths = instances.Select(instance => new ServiceKey(instance.Project, instance.Owner).Path);
        _names = [.. paths.Append(wanted).Select(ServiceDigests.Hash)];
        _platforms = [PlatformKind.Containers];
        if (wanted.Length == 0) return;
        _platforms.UnionWith(
            instances.Count > 0 ? instances.Select(instance => instance.Platform) : Enum.GetValues<PlatformKind>());
    }

    /// <summary>Whether the node is away, and may run a selected service.</summary>
    public bool Lacks(Member node)
    {
        if (node.Absence is null || node.Absence.Status == HostStatus.Retired) return false;
        var digest = node.Absence.Services ?? ServiceDigests.Find(node);
        if (digest is null || _platforms.Overlaps(digest.UnnamedPlatforms)) return true;
        return _wanted.Length == 0 ? digest.Names.Count > 0 : _names.Overlaps(digest.Names);
    }

    /// <returns>The platforms that have not answered on a node which reads the lines of a selected service.</returns>
    public IEnumerable<PlatformKind> ListUnchecked(ServiceReport report)
    {
        if (!report.Services.Any(part => part.IsRead && _rows.Contains(part.Name))) return [];
        // A silent engine is a gap in every list.
        return report.UncheckedPlatforms.Intersect(_platforms).Where(kind => kind != PlatformKind.Containers);
    }
}
