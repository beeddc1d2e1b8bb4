using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Targets;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Logs;

/// <summary>Finds the containers that the <c>PodLogs</c> objects of a cluster select.</summary>
/// <param name="changed">Called after each change, from any thread.</param>
internal sealed class PodLogsTargets(KubernetesApi api, PodLogsOptions options, Action changed, TimeProvider time)
{
    private readonly ObjectWatch<PodLogsObject> _wanted = new(api, PodLogsObject.Path, "", changed, time);
    private readonly ObjectWatch<Namespace> _namespaces = new(api, "api/v1/namespaces", "", changed, time);
    private readonly ObjectWatch<Pod> _pods = new(api, "api/v1/pods", NodeQuery(options.NodeFilter), changed, time);

    public bool AreListed => _wanted.IsListed && _namespaces.IsListed && _pods.IsListed;

    /// <summary>Why watches are failing. Empty if all of them work.</summary>
    public IReadOnlyList<Fault> Faults => KubernetesLoop.ListFaults([_wanted, _namespaces, _pods]);

    /// <summary>Keeps the objects current until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) =>
        Supervision.RunAllAsync([_wanted.RunAsync, _namespaces.RunAsync, _pods.RunAsync], cancel);

    /// <param name="unusable">An error message for each <c>PodLogs</c> object that is ignored because it is
    /// invalid.</param>
    public IReadOnlyDictionary<string, PodTarget> Find(LabelSets sets, out IReadOnlyList<string> unusable)
    {
        var (found, problems) = (new Dictionary<string, PodTarget>(StringComparer.Ordinal), new List<string>());
        var pods = _pods.Objects;
        var (selector, spaces) = (options.Selector.Selector, options.NamespaceSelector.Selector);
        foreach (var wanted in _wanted.Objects)
        {
            if (!selector.Matches(wanted.Metadata.Labels)
                || !spaces.Matches(_namespaces.Find("", wanted.Metadata.Namespace)?.Metadata.Labels)) continue;
            var rules = wanted.RulesOf(out var problem);
            if (wanted.Spec is { HasStages: true }) problem = "stages are not supported: move them to loki.process";
            if (problem.Length > 0)
            {
                problems.Add($"{wanted.Key}: {problem}");
                continue;
            }

            foreach (var pod in pods.Where(pod => Selects(wanted, pod)))
            {
                foreach (var (container, isInit) in PodLabels.ContainersOf(pod))
                {
                    var job = $"{wanted.Key}:{container.Name}";
                    var labels = rules.Apply(LabelsOf(wanted, pod, container, isInit));
                    if (labels is not null
                        && PodTarget.Of(labels, job, sets, options.PreservesDiscoveredLabels) is { } target)
                        found.TryAdd(target.Key, target);
                }
            }
        }

        unusable = problems;
        return found;
    }

    private static string NodeQuery(NodeFilterOptions filter)
    {
        if (!filter.Enabled) return "";
        var name = filter.NodeName.Length > 0 ? filter.NodeName : Environment.GetEnvironmentVariable("NODE_NAME") ?? "";
        return name.Length > 0 ? "&fieldSelector=" + Uri.EscapeDataString($"spec.nodeName={name}")
            : throw new ComponentException("node_filter requires node_name or the environment variable NODE_NAME");
    }

    private bool Selects(PodLogsObject wanted, Pod pod) =>
        (wanted.Spec?.Selector ?? LabelSelector.All).Matches(pod.Metadata.Labels)
        && (wanted.Spec?.NamespaceSelector ?? LabelSelector.All).Matches(
            _namespaces.Find("", pod.Metadata.Namespace)?.Metadata.Labels);

    private IReadOnlyDictionary<string, string> LabelsOf(
        PodLogsObject wanted, Pod pod, Container container, bool isInit)
    {
        var labels = new MetaLabels().Set("podlogs_namespace", wanted.Metadata.Namespace)
            .Set("podlogs_name", wanted.Metadata.Name).SetMaps("podlogs", wanted.Metadata);
        if (_namespaces.Find("", pod.Metadata.Namespace) is { } space) labels.SetMaps("namespace", space.Metadata);
        return PodLabels.AddContainer(PodLabels.AddTo(labels, pod), pod, container, isInit).Labels;
    }
}
