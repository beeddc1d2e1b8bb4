using Weir.Node.Kubernetes.Api;
using Weir.Protocol.Batches;

namespace Weir.Node.Kubernetes.Logs;

/// <summary>A container whose log is wanted.</summary>
/// <param name="Key">The same for this container as long as its pod exists.</param>
/// <param name="Uid">Of the pod: another one may take over its name.</param>
/// <param name="Hash">Of the key, the same on all nodes.</param>
internal sealed record PodTarget(
    string Key, string Namespace, string Pod, string Uid, string Container, LabelSet Labels, ulong Hash)
{
    private const string Meta = "__meta_";
    private const string Kubernetes = "__meta_kubernetes_";

    /// <summary>Changes with each run; "" if discovery does not tell.</summary>
    public string ContainerId { get; init; } = "";

    /// <summary>For people.</summary>
    public string Name => $"{Namespace}/{Pod}:{Container}";

    /// <param name="job">For a target without a label <c>job</c>.</param>
    /// <param name="keepsMeta">Whether the labels of discovery go along with the lines, hidden.</param>
    /// <returns>Null: it does not name a container.</returns>
    public static PodTarget? Of(
        IReadOnlyDictionary<string, string> target, string job, LabelSets sets, bool keepsMeta = false)
    {
        var (space, pod) = (Find("__pod_namespace__", "namespace"), Find("__pod_name__", "pod_name"));
        var (container, uid) = (
            Find("__pod_container_name__", "pod_container_name"), Find("__pod_uid__", "pod_uid"));
        if (space.Length == 0 || pod.Length == 0 || container.Length == 0 || uid.Length == 0) return null;
        var shown = target.Where(label => label.Value.Length > 0
            && (!label.Key.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal)
                || (keepsMeta && label.Key.StartsWith(Meta, StringComparison.Ordinal)))).ToDictionary();
        shown.TryAdd("job", job);
        shown.TryAdd("instance", $"{space}/{pod}:{container}");
        var key = $"{uid}/{container}";
        return new PodTarget(
            key, space, pod, uid, container, sets.Of(shown), sets.Of([new Label("container", key)]).Hash)
        {
            ContainerId = target.GetValueOrDefault(Kubernetes + "pod_container_id", ""),
        };

        string Find(string own, string discovered) =>
            target.GetValueOrDefault(own) is { Length: > 0 } value ? value
                : target.GetValueOrDefault(Kubernetes + discovered, "");
    }
}
