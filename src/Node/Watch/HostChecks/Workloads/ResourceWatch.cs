using System.Text.Json;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Watch.HostChecks.Workloads.Facts;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>Feeds the objects of one kind into a <see cref="WatchedCluster"/>.</summary>
/// <param name="space">"" for all namespaces.</param>
internal sealed class ResourceWatch(
    KubernetesApi api, string kind, string space, WatchedCluster cluster, TimeProvider time)
    : ListWatch<JsonElement>(
        api, Kinds.GetPath(kind, space), kind == Kinds.Event ? "&fieldSelector=type%3DWarning" : "", time)
{
    /// <summary>The page size of a list request. A whole page is held in memory, and an object with its managed fields
    /// can have 50 kB.</summary>
    public const int PageObjects = 100;

    private volatile bool _isListing;

    public string Kind => kind;

    public string Namespace => space;

    public bool IsCurrent => IsListed && Fault is null && !_isListing;

    protected override async Task<string> ListAsync(CancellationToken cancel)
    {
        _isListing = true;
        var listed = new HashSet<ObjectKey>();
        var version = await ListPagesAsync(PageObjects, Add, cancel);
        cluster.Retain(kind, space, listed);
        _isListing = false;
        return version;

        void Add(JsonElement json)
        {
            var key = ObjectKey.Read(kind, json);
            listed.Add(key);
            cluster.Put(key, json);
        }
    }

    protected override void Take(in ObjectChange<JsonElement> change)
    {
        var key = ObjectKey.Read(kind, change.Object);
        if (change.Kind == ChangeKind.Deleted) cluster.Remove(key);
        else cluster.Put(key, change.Object);
    }

    protected override void NoteStateChanged() => cluster.NoteChange();
}
