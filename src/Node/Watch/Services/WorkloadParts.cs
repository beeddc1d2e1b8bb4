using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Watch.Services;

/// <summary>Decides what the node that watches a cluster reports. Pods and events are sent only for the workloads that
/// a request names. It is pure.</summary>
internal static class WorkloadParts
{
    /// <summary>The maximum number of workloads that are reported with pods and events. A container name such as
    /// <c>app</c> can select every workload.</summary>
    private const int DetailedMax = 20;

    /// <summary>The maximum number of pods for one workload. Pods in trouble are kept first.</summary>
    private const int PodsMax = 1000;

    public static bool IsWorkload(InstancePart instance) => instance.WorkloadKind.Length > 0;

    public static bool IsPod(InstancePart instance) =>
        instance.Platform == PlatformKind.Kubernetes && !IsWorkload(instance);

    /// <param name="instances">All workloads and pods.</param>
    public static List<ServicePart> Create(
        IEnumerable<InstancePart> instances, IEnumerable<Deploy> deploys, List<ServiceEvent> events, string wanted)
    {
        var all = instances.DistinctBy(instance => (instance.Project, instance.Name)).ToList();
        var byWorkload = GroupByRow(all, wanted);
        var rollouts = deploys.ToLookup(deploy => new ServiceKey(deploy.Project, deploy.Service));
        var parts = byWorkload.ToDictionary(own => own.Key, own => new ServicePart
        {
            Project = own.Key.Scope, Name = own.Key.Name, ProjectLabel = PodLabels.Namespace,
            Containers = { own.Where(IsWorkload) },
            PodGroups = { own.Where(IsPod).Select(pod => PodNames.GetGroup(pod.Name)).Distinct() },
            Deploys = { rollouts[own.Key].Select(RemovePods) },
        });
        if (wanted.Length == 0) return [.. parts.Values];

        var named = byWorkload
            .Where(own => wanted == own.Key.Name || wanted == own.Key.Path
                || own.Any(instance => ServiceSelection.IsNamed(wanted, instance)))
            .OrderByDescending(own => own.Key.Name == wanted).Take(DetailedMax).ToList();
        foreach (var own in named)
        {
            var pods = own.Where(IsPod).OrderByDescending(pod => pod.Name == wanted).ThenBy(ServiceJudge.GetTrouble);
            parts[own.Key].Containers.Add(pods.Take(PodsMax));
        }

        EventRows.AddTo(named.Select(own => parts[own.Key]), events);
        return [.. parts.Values];
    }

    /// <summary>Groups instances by their row in the list. The pods of one task or CI runner have no owner, so each is
    /// a workload with its own findings, but they share a row.</summary>
    private static ILookup<ServiceKey, InstancePart> GroupByRow(List<InstancePart> instances, string wanted)
    {
        var workloads = instances.Select(GetOwner).ToHashSet();
        var tasks = new Dictionary<ServiceKey, ServiceKey>();
        foreach (var pod in instances.Where(instance => instance.WorkloadKind == "Pod" && instance.IsJudgedByName))
        {
            var task = new ServiceKey(pod.Project, PodNames.FindTask(pod.Owner) ?? pod.Owner);
            if (!workloads.Contains(task)) tasks[GetOwner(pod)] = task;
        }

        // If the request names one pod of a task, leave out the task's other pods, so that an earlier failed run does
        // not fail the check.
        var narrowed = tasks.Where(task => IsWanted(task.Key)).Select(task => task.Value).ToHashSet();
        return instances.Where(instance => IsWanted(GetOwner(instance)) || !narrowed.Contains(GetRow(instance)))
            .ToLookup(GetRow);

        ServiceKey GetRow(InstancePart instance) => tasks.GetValueOrDefault(GetOwner(instance), GetOwner(instance));

        bool IsWanted(ServiceKey pod) => wanted == pod.Name || wanted == pod.Path;

        static ServiceKey GetOwner(InstancePart instance) => new(instance.Project, instance.Owner);
    }

    /// <summary>Copies a rollout without its pods, which only the list of errors needs.</summary>
    private static Deploy RemovePods(Deploy deploy) =>
        new() { At = deploy.At, From = deploy.From, To = deploy.To, IsRollout = true };
}
