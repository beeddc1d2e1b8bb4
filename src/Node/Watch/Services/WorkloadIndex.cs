using System.Text.RegularExpressions;
using Weir.Node.Operate.FilterCorrection;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Watch.Services;

/// <summary>Joins the lines that agents and stores report to the workloads that another node watches.</summary>
internal sealed class WorkloadIndex
{
    private readonly HashSet<ServiceKey> _workloads = [];

    /// <summary>Maps a workload to the name of its row in the list, if the two differ. For example, each pod of an
    /// Airflow task is its own workload, but all are listed under the task's name.</summary>
    private readonly Dictionary<ServiceKey, string> _rows = [];

    // These three maps give the workload's name for a pod group, an alias, or the service name in lines. The value is
    // null if several workloads have the same key.
    private readonly Dictionary<ServiceKey, string?> _byPodGroup = [];
    private readonly Dictionary<ServiceKey, string?> _byAlias = [];
    private readonly Dictionary<ServiceKey, string?> _byLineName = [];

    public WorkloadIndex(List<Share> shares)
    {
        foreach (var part in shares.Where(share => share.IsOfCluster).Select(share => share.Part))
        {
            _workloads.Add(new ServiceKey(part.Project, part.Name));
            foreach (var instance in part.Containers.Where(instance => instance.Owner != part.Name))
                _rows[new ServiceKey(part.Project, instance.Owner)] = part.Name;
            foreach (var group in part.PodGroups) Add(_byPodGroup, group, part);
            foreach (var alias in part.Containers.SelectMany(instance => instance.Aliases)) Add(_byAlias, alias, part);
        }

        foreach (var lines in shares.Where(share => !share.IsOfCluster && share.Part.PodGroups.Count > 0))
        {
            var workload = new ServicePart { Project = lines.Part.Project, Name = lines.Workload ?? lines.Part.Name };
            Add(_byLineName, lines.Part.Name, workload);
        }
    }

    /// <param name="shares">The shares of one row. All must be from Kubernetes.</param>
    /// <returns>The search terms for the lines of all the row's pods and their containers.</returns>
    public static string[] CreateFilter(ServiceKey row, List<Share> shares)
    {
        var space = FilterTerms.Create(PodLabels.Namespace, row.Scope);
        var groups = shares.SelectMany(share => share.Part.PodGroups).ToHashSet();
        var withoutPods = shares.FindAll(share => !share.IsOfCluster && share.Part.PodGroups.Count == 0);
        var isWorkload = shares.Exists(share => share.IsOfCluster)
            || (withoutPods.Count == 0 && groups.All(group => PodNames.GetWorkloadOfGroup(group) == row.Name));
        if (!isWorkload) return [FilterTerms.Create("service", row.Name), space];

        var pods = PodNames.CreatePattern(row.Name, groups);
        if (withoutPods.Count == 0) return [space, $"pod=~{LogFilter.Quote(pods)}"];
        // Some streams have no pod label. Their lines may have the pod as structured metadata or not at all, so let the
        // filter accept an empty pod too.
        var names = withoutPods.Select(share => share.ReportedName).Append(row.Name).Distinct()
            .Order(StringComparer.Ordinal).Select(Regex.Escape);
        return [space, $"service=~{LogFilter.Quote(string.Join('|', names))}", $"pod=~{LogFilter.Quote($"({pods})?")}"];
    }

    /// <returns>The share, under the name of its workload if that is known.</returns>
    public Share Join(Share share)
    {
        if (!share.IsOfKubernetes) return share;
        var key = new ServiceKey(share.Part.Project, share.Part.Name);
        var name = share.IsOfCluster ? _rows.GetValueOrDefault(key) : FindWorkload(share);
        if (name is null || name == share.Part.Name) return share;
        // Rename the entry after its workload. Keep the reported name as a container label, so that it still selects
        // the row.
        return share with { Part = new ServicePart(share.Part) { Name = name, ContainerLabels = { share.Part.Name } } };
    }

    private static void Add(Dictionary<ServiceKey, string?> owners, string name, ServicePart workload)
    {
        var key = new ServiceKey(workload.Project, name);
        if (!owners.TryAdd(key, workload.Name) && owners[key] != workload.Name) owners[key] = null;
    }

    private string? FindWorkload(Share lines)
    {
        var key = new ServiceKey(lines.Part.Project, lines.Part.Name);
        var group = lines.Part.PodGroups.FirstOrDefault();
        if (group is null)
        {
            if (_workloads.Contains(key)) return key.Name;
            if (_byAlias.TryGetValue(key, out var aliased)) return aliased;
            // If the pod's name is structured metadata instead of a label, the stream does not name its pod, but the
            // scan for errors reports it. So use the workload of the other entries with the same service name, which
            // works even if no node watches the cluster.
            return _byLineName.GetValueOrDefault(key);
        }

        var owner = _byPodGroup.GetValueOrDefault(key with { Name = group });
        if (owner is not null) return owner;

        // No current pod matches, so derive the workload from the pods' names. Lines of cart-migration must not join
        // cart just because they had the label app=cart.
        var derived = key with { Name = lines.Workload ?? group };
        return _workloads.Contains(derived) || _workloads.Contains(key) ? derived.Name : lines.Workload;
    }
}
