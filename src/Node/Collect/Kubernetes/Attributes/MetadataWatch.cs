using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Collect.Kubernetes.Attributes;

/// <summary>Watches the pods of a cluster, and the other objects that <c>extract</c> needs.</summary>
internal sealed class MetadataWatch
{
    /// <summary>If a pod sets this annotation to "true", its metadata is not added to telemetry.</summary>
    private const string IgnoreAnnotation = "opentelemetry.io/k8s-processor/ignore";

    private readonly KubernetesAttributesOptions _options;
    private readonly TimeProvider _time;
    private readonly MetadataRules _rules;
    private readonly GoRegex[] _excluded;
    private readonly ObjectWatch<Pod> _pods;
    private readonly List<(MetadataOwner Kind, IObjectWatch Watch, Func<IEnumerable<KubernetesObject>> Read)> _others;

    /// <param name="changed">Called after each change, from any thread.</param>
    public MetadataWatch(
        KubernetesApi api, KubernetesAttributesOptions options, Action changed, TimeProvider time)
    {
        (_options, _time) = (options, time);
        _rules = new MetadataRules(options.Extract);
        _excluded = [.. options.Exclude.Excluded.Select(pod => GoRegex.Compile(pod.Name))];
        _pods = new ObjectWatch<Pod>(api, PathOf("api/v1", "pods"), options.Filter.Query, changed, time);
        _others = [.. _rules.Owners.Select(kind => kind switch
        {
            MetadataOwner.Namespace => Open<Namespace>(kind, "api/v1/namespaces"),
            MetadataOwner.Node => Open<ClusterNode>(kind, "api/v1/nodes",
                options.Filter.Node.Length > 0
                    ? "&fieldSelector=" + Uri.EscapeDataString($"metadata.name={options.Filter.Node}") : ""),
            MetadataOwner.Job => Open<PodOwner>(kind, PathOf("apis/batch/v1", "jobs")),
            _ => Open<PodOwner>(kind, PathOf("apis/apps/v1", $"{kind.ToString().ToLowerInvariant()}s")),
        })];

        (MetadataOwner, IObjectWatch, Func<IEnumerable<KubernetesObject>>) Open<T>(
            MetadataOwner kind, string path, string query = "")
            where T : KubernetesObject
        {
            var watch = new ObjectWatch<T>(api, path, query, changed, time);
            return (kind, watch, () => watch.Objects);
        }
    }

    /// <summary>Whether all objects have been listed. A snapshot taken earlier would lack attributes.</summary>
    public bool IsListed => _pods.IsListed && _others.TrueForAll(other => other.Watch.IsListed);

    /// <summary>Why watches are failing. Empty if all of them work.</summary>
    public IReadOnlyList<Fault> Faults =>
        _others.Select(IObjectWatch (other) => other.Watch).Prepend(_pods).ListFaults();

    public Task RunAsync(CancellationToken cancel) => Supervision.RunAllAsync(
        [.. _others.Select(Func<CancellationToken, Task> (other) => other.Watch.RunAsync), _pods.RunAsync], cancel);

    /// <summary>Takes a snapshot of the current metadata, reusing the entries of unchanged objects.</summary>
    /// <param name="before">The previous snapshot of this watch.</param>
    public ClusterMetadata Read(ClusterMetadata before)
    {
        var pods = new Dictionary<string, KnownPod>(StringComparer.Ordinal);
        foreach (var pod in _pods.Objects)
        {
            var isKnown = before.Pods.TryGetValue(pod.Metadata.Uid, out var known) && ReferenceEquals(known.Pod, pod);
            if (isKnown || !IsExcluded(pod)) pods[pod.Metadata.Uid] = isKnown ? known! : new KnownPod(pod, _rules);
        }

        var now = _time.GetUtcNow();
        foreach (var (uid, gone) in before.Pods)
        {
            if (pods.ContainsKey(uid) || now - (gone.GoneSince ??= now) >= _options.DeletedFor) continue;
            pods.Add(uid, gone);
        }

        var others = new Dictionary<(MetadataOwner, string), KnownOwner>();
        var cluster = "";
        foreach (var (kind, _, read) in _others)
        {
            foreach (var one in read())
            {
                var id = (kind, one.Key);
                others[id] = before.Others.TryGetValue(id, out var known) && ReferenceEquals(known.Object, one)
                    ? known : new KnownOwner(one, _rules.Of(kind, one));
                if (kind == MetadataOwner.Namespace) cluster = _rules.ClusterOf(one) ?? cluster;
            }
        }

        return new ClusterMetadata(new PodFinder(_options.Associations, pods.Values), pods, others, cluster);
    }

    private bool IsExcluded(Pod pod) => Array.Exists(_excluded, pattern => pattern.IsMatch(pod.Metadata.Name))
        || (pod.Metadata.Annotations?.TryGetValue(IgnoreAnnotation, out var ignored) == true
            && ignored.Trim().Equals("true", StringComparison.OrdinalIgnoreCase));

    private string PathOf(string group, string resource) => _options.Filter.Namespace is { Length: > 0 } name
        ? $"{group}/namespaces/{name}/{resource}" : $"{group}/{resource}";
}
