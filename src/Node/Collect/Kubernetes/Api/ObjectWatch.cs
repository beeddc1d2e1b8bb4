using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Kubernetes.Api;

/// <summary>A watch that keeps a local copy of Kubernetes objects current.</summary>
internal interface IObjectWatch : IWatch
{
    /// <summary>All objects have been listed once.</summary>
    bool IsListed { get; }

    /// <summary>Why the watch is failing, or null if it works.</summary>
    Fault? Fault { get; }

    /// <summary>A counter that increases with each change of the objects or the fault.</summary>
    long Changes { get; }
}

/// <summary>Keeps a current local copy of the objects of one resource.</summary>
/// <param name="changed">Called after each change, from the watch's own loop.</param>
internal sealed class ObjectWatch<T>(KubernetesApi api, string path, string query, Action changed, TimeProvider time)
    : ListWatch<T>(api, path, query, time), IObjectWatch
    where T : KubernetesObject
{
    private readonly Lock _gate = new();
    private Dictionary<string, T> _objects = new(StringComparer.Ordinal);
    private T[]? _sorted;
    private long _changes;

    public long Changes => Interlocked.Read(ref _changes);

    /// <summary>The current objects, sorted by key.</summary>
    public IReadOnlyList<T> Objects
    {
        get
        {
            lock (_gate) return _sorted ??= [.. _objects.Values.OrderBy(one => one.Key, StringComparer.Ordinal)];
        }
    }

    /// <returns>Null if there is no such object.</returns>
    public T? Find(string @namespace, string name)
    {
        lock (_gate) return _objects.GetValueOrDefault(KubernetesObject.KeyOf(@namespace, name));
    }

    protected override async Task<string> ListAsync(CancellationToken cancel)
    {
        var listed = new Dictionary<string, T>(StringComparer.Ordinal);
        var version = await ListPagesAsync(KubernetesApi.PageObjects, one => listed[one.Key] = one, cancel);
        lock (_gate) (_objects, _sorted) = (listed, null);
        return version;
    }

    protected override void Take(in ObjectChange<T> change)
    {
        lock (_gate)
        {
            if (change.Kind == ChangeKind.Deleted) _objects.Remove(change.Object.Key);
            else _objects[change.Object.Key] = change.Object;
            _sorted = null;
        }

        NoteStateChanged();
    }

    protected override void NoteStateChanged()
    {
        Interlocked.Increment(ref _changes);
        changed();
    }
}
