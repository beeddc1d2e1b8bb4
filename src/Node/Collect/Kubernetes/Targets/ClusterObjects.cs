using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Collect.Kubernetes.Targets;

/// <summary>The objects of one resource in some namespaces, or in all.</summary>
internal sealed class WatchedObjects<T>(IReadOnlyList<ObjectWatch<T>> watches)
    where T : KubernetesObject
{
    public IEnumerable<T> All => watches.SelectMany(watch => watch.Objects);

    /// <returns>Null if the object does not exist or is not watched.</returns>
    public T? Find(string? @namespace, string? name)
    {
        foreach (var watch in watches)
            if (watch.Find(@namespace ?? "", name ?? "") is { } found) return found;
        return null;
    }
}

/// <summary>The watches of one <c>discovery.kubernetes</c>: the objects of its role, and the related objects that
/// supply labels.</summary>
internal sealed class ClusterObjects
{
    private const string Core = "api/v1";

    private readonly WatchPool _pool;
    private readonly KubernetesTargetsOptions _options;
    private readonly IReadOnlyList<string> _namespaces;
    private readonly List<IObjectWatch> _watches = [];
    private readonly Dictionary<IObjectWatch, string> _namespaceOf = []; // the namespace of each namespaced watch

    public ClusterObjects(WatchPool pool, KubernetesTargetsOptions options)
    {
        (_pool, _options) = (pool, options);
        var (names, isOwn) = (options.Namespaces.Names, options.Namespaces.OwnNamespace);
        _namespaces = [.. names.Concat(isOwn ? [pool.Api.OwnNamespace] : []).Distinct()];
        Nodes = Watch<ClusterNode>(KubernetesRole.Node, Core, "nodes", isNamespaced: false);
        Pods = Watch<Pod>(KubernetesRole.Pod, Core, "pods");
        Services = Watch<Service>(KubernetesRole.Service, Core, "services");
        Endpoints = Watch<Endpoints>(KubernetesRole.Endpoints, Core, "endpoints");
        Slices = Watch<EndpointSlice>(KubernetesRole.EndpointSlice, "apis/discovery.k8s.io/v1", "endpointslices");
        Ingresses = Watch<Ingress>(KubernetesRole.Ingress, "apis/networking.k8s.io/v1", "ingresses");
        Namespaces = options.AttachMetadata.Namespace ? Add<Namespace>($"{Core}/namespaces", "") : new([]);
    }

    public WatchedObjects<ClusterNode> Nodes { get; }

    public WatchedObjects<Pod> Pods { get; }

    public WatchedObjects<Service> Services { get; }

    public WatchedObjects<Endpoints> Endpoints { get; }

    public WatchedObjects<EndpointSlice> Slices { get; }

    public WatchedObjects<Ingress> Ingresses { get; }

    public WatchedObjects<Namespace> Namespaces { get; }

    public IReadOnlyList<IObjectWatch> Watches => _watches;

    /// <summary>Whether all objects have been listed. Targets created earlier would lack labels.</summary>
    public bool AreListed => _watches.TrueForAll(watch => watch.IsListed);

    /// <summary>Why watches are failing. Empty if all of them work.</summary>
    public IReadOnlyList<Fault> Faults => _watches.ListFaults();

    /// <summary>Whether every cluster-wide watch, such as that of the nodes, has listed its objects. Until then, the
    /// targets of no namespace can be created.</summary>
    public bool IsClusterListed => _watches.TrueForAll(watch => watch.IsListed || _namespaceOf.ContainsKey(watch));

    /// <summary>Returns the namespaces in which at least one watch has not listed its objects yet.</summary>
    public HashSet<string> FindUnlisted() =>
        [.. _namespaceOf.Where(watch => !watch.Key.IsListed).Select(watch => watch.Value)];

    /// <summary>Runs all watches until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) =>
        Supervision.RunAllAsync(_watches.Select(Func<CancellationToken, Task> (watch) => watch.RunAsync), cancel);

    /// <summary>Opens the watches for a resource, or none if the configured role does not need it.</summary>
    private WatchedObjects<T> Watch<T>(KubernetesRole role, string group, string resource, bool isNamespaced = true)
        where T : KubernetesObject
    {
        if (!_options.Reads(role)) return new WatchedObjects<T>([]);
        var selector = _options.Selectors.LastOrDefault(one => one.Role == role) ?? new SelectorOptions();
        var query = (selector.Label.Length == 0 ? "" : "&labelSelector=" + Uri.EscapeDataString(selector.Label))
            + (selector.Field.Length == 0 ? "" : "&fieldSelector=" + Uri.EscapeDataString(selector.Field));
        return isNamespaced && _namespaces.Count > 0
            ? new([.. _namespaces.Select(one => Open<T>($"{group}/namespaces/{one}/{resource}", query, one))])
            : Add<T>($"{group}/{resource}", query);
    }

    private WatchedObjects<T> Add<T>(string path, string query)
        where T : KubernetesObject => new([Open<T>(path, query)]);

    private ObjectWatch<T> Open<T>(string path, string query, string? @namespace = null)
        where T : KubernetesObject
    {
        var watch = _pool.Open<T>(path, query);
        _watches.Add(watch);
        if (!string.IsNullOrEmpty(@namespace)) _namespaceOf[watch] = @namespace;
        return watch;
    }
}
