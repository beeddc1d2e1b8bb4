using System.Net;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Kubernetes.Api;

/// <summary>Objects, as their server has them now.</summary>
internal interface IObjectWatch : IWatch
{
    /// <summary>All objects have been listed once.</summary>
    bool IsListed { get; }

    /// <summary>Why changes are not known now; null while they are.</summary>
    Fault? Fault { get; }

    /// <summary>Grows after each change of the objects.</summary>
    long Changes { get; }
}

/// <summary>Keeps the objects of one resource: lists them once, then watches what changes.</summary>
/// <remarks>A watch that ends or breaks goes on from where it was. After an error of the server, or a silence, the
/// objects are listed again.</remarks>
/// <param name="path">For example <c>api/v1/pods</c>.</param>
/// <param name="query">Selectors, each behind an ampersand; "" for none.</param>
/// <param name="changed">Called after each change, from the watch's own loop.</param>
internal sealed class ObjectWatch<T>(
    KubernetesApi api, string path, string query, Action changed, TimeProvider time) : IObjectWatch
    where T : KubernetesObject
{
    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(30));

    // As others do, so that not all clients come back to a server at once.
    private static readonly TimeSpan WatchMin = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private Dictionary<string, T> _objects = new(StringComparer.Ordinal);
    private T[]? _sorted;
    private long _changes;

    public bool IsListed { get; private set; }

    public Fault? Fault { get; private set; }

    public long Changes => Interlocked.Read(ref _changes);

    /// <summary>In the order of their keys.</summary>
    public IReadOnlyList<T> Objects
    {
        get
        {
            lock (_gate) return _sorted ??= [.. _objects.Values.OrderBy(one => one.Key, StringComparer.Ordinal)];
        }
    }

    /// <returns>Null: there is none.</returns>
    public T? Find(string @namespace, string name)
    {
        lock (_gate) return _objects.GetValueOrDefault(KubernetesObject.KeyOf(@namespace, name));
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        var version = "";
        for (var failures = 0; ;)
        {
            long? openedAt = null;
            try
            {
                if (version.Length == 0) version = await ListAsync(cancel);
                var longest = WatchMin * (1 + Random.Shared.NextDouble());
                await foreach (var change in api.WatchAsync<T>(path, query, version, longest, NoteOpened, cancel))
                {
                    failures = 0;
                    version = change.Version;
                    if (change.Kind != ChangeKind.None) Take(change);
                }

                // A server that ends every watch at once is not asked in a busy loop.
                await Task.Delay(Retries.Min, time, cancel);
            }
            catch (KubernetesException old) when (old.Status == HttpStatusCode.Gone)
            {
                version = "";
                await Task.Delay(Retries.Delay(++failures), time, cancel);
            }
            catch (KubernetesException fault)
            {
                if (fault.NeedsList) version = "";
                // Load balancers cut long connections routinely, so the next attempt decides.
                if (!fault.NeedsList && openedAt is { } at && time.GetElapsedTime(at) > SettleTime) failures = 0;
                else Say(fault.ToFault(api.Host));
                await Task.Delay(Retries.Delay(++failures, Random.Shared), time, cancel);
            }

            void NoteOpened()
            {
                openedAt = time.GetTimestamp();
                Say(null);
            }
        }
    }

    private async Task<string> ListAsync(CancellationToken cancel)
    {
        var listed = new Dictionary<string, T>(StringComparer.Ordinal);
        var version = await api.ListAsync<T>(path, query, one => listed[one.Key] = one, cancel);
        lock (_gate) (_objects, _sorted) = (listed, null);
        (IsListed, Fault) = (true, null);
        Interlocked.Increment(ref _changes);
        changed();
        return version;
    }

    private void Take(in ObjectChange<T> change)
    {
        lock (_gate)
        {
            if (change.Kind == ChangeKind.Deleted) _objects.Remove(change.Object.Key);
            else _objects[change.Object.Key] = change.Object;
            _sorted = null;
        }

        Interlocked.Increment(ref _changes);
        changed();
    }

    private void Say(Fault? fault)
    {
        if (fault == Fault) return;
        Fault = fault;
        changed();
    }
}
