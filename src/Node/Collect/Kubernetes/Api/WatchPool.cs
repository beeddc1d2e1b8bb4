namespace Weir.Node.Collect.Kubernetes.Api;

/// <summary>A background loop that keeps local state in step with a Kubernetes cluster.</summary>
internal interface IWatch
{
    /// <summary>Runs the loop until it is cancelled.</summary>
    Task RunAsync(CancellationToken cancel);
}

/// <summary>Runs the watches of a component whose needs change at run time. Callers that need the same objects share
/// one watch.</summary>
/// <remarks>Not thread-safe.</remarks>
/// <param name="changed">Called after each change, from any thread.</param>
internal sealed class WatchPool(KubernetesApi api, Action changed, TimeProvider time)
{
    private readonly Dictionary<string, IWatch> _shared = new(StringComparer.Ordinal);
    private readonly Dictionary<IWatch, (CancellationTokenSource Stop, Task Loop)> _running = [];

    public KubernetesApi Api => api;

    public Action Changed => changed;

    public TimeProvider Time => time;

    /// <param name="query">The selectors, each starting with an ampersand.</param>
    public ObjectWatch<T> Open<T>(string path, string query = "")
        where T : KubernetesObject => Share(path + query, () => new ObjectWatch<T>(api, path, query, changed, time));

    /// <summary>Returns the watch with this key, and creates it if necessary. A new watch starts at the next
    /// <see cref="RunOnly"/>.</summary>
    public T Share<T>(string key, Func<T> create)
        where T : IWatch
    {
        if (!_shared.TryGetValue(key, out var watch)) _shared[key] = watch = create();
        return (T)watch;
    }

    /// <summary>Runs these watches, and ends and forgets all others.</summary>
    /// <exception cref="Exception">A watch has failed with this exception.</exception>
    public void RunOnly(IReadOnlySet<IWatch> wanted)
    {
        foreach (var (key, watch) in _shared)
            if (!wanted.Contains(watch)) _shared.Remove(key);
        foreach (var (watch, (stop, loop)) in _running)
        {
            if (loop.IsFaulted) loop.GetAwaiter().GetResult();
            if (wanted.Contains(watch)) continue;
            _running.Remove(watch);
            _ = StopAsync(stop, loop);
        }

        foreach (var watch in wanted.Where(watch => !_running.ContainsKey(watch)))
        {
            var stop = new CancellationTokenSource();
            var loop = Task.Run(() => watch.RunAsync(stop.Token));
            _running[watch] = (stop, loop);
            _ = loop.ContinueWith(
                _ => changed(), CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        }
    }

    /// <summary>Ends all watches.</summary>
    public Task StopAsync() => Task.WhenAll(_running.Values.Select(one => StopAsync(one.Stop, one.Loop)));

    private static async Task StopAsync(CancellationTokenSource stop, Task loop)
    {
        await stop.CancelAsync();
        await loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.Dispose();
    }
}
