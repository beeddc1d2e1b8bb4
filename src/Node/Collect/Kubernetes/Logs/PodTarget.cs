using Weir.Node.Collect.Kubernetes.Api;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Kubernetes.Logs;

/// <summary>A pod's container that is selected for reading.</summary>
/// <param name="Key">Identifies the container for the lifetime of its pod.</param>
/// <param name="Uid">The pod's UID, which distinguishes it from a later pod with the same name.</param>
/// <param name="Hash">A hash of the key that is the same on all nodes.</param>
internal sealed record PodTarget(
    string Key, string Namespace, string Pod, string Uid, string Container, LabelSet Labels, ulong Hash)
{
    private const string Meta = "__meta_";
    private const string Kubernetes = "__meta_kubernetes_";

    /// <summary>The runtime's container id, which changes with each run. It is "" if discovery does not provide
    /// it.</summary>
    public string ContainerId { get; init; } = "";

    /// <summary>The display name, <c>NAMESPACE/POD:CONTAINER</c>.</summary>
    public string Name => $"{Namespace}/{Pod}:{Container}";

    /// <param name="job">The default for the <c>job</c> label.</param>
    /// <param name="keepsMeta">Whether the lines keep discovery's <c>__meta_</c> labels.</param>
    /// <returns>Null if the target does not name a container.</returns>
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
