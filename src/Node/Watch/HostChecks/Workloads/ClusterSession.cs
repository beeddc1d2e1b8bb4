using System.Net;
using System.Text.Json;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>The requests of the watcher to one API server.</summary>
internal sealed class ClusterSession
{
    private const int IdLength = 8;

    private static readonly TimeSpan CatchUpPause = TimeSpan.FromMilliseconds(50);
    private static readonly Backoff IdRetries = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2));
    private static readonly string[] Deployed = [Kinds.Deployment, Kinds.StatefulSet, Kinds.DaemonSet, Kinds.Job];

    private readonly KubernetesApi _api;
    private readonly TimeProvider _time;
    private volatile string? _id;

    /// <param name="namespaces">Empty for all.</param>
    public ClusterSession(
        KubernetesApi api, IReadOnlyList<string> namespaces, WatchedCluster cluster, TimeProvider time)
    {
        _api = api;
        _time = time;
        Cluster = cluster;
        string[] kinds = [Kinds.Pod, .. Kinds.Apps, .. Kinds.Batch, Kinds.Event];
        Watches =
        [
            .. from space in namespaces.Distinct().DefaultIfEmpty("")
               from kind in kinds
               select new ResourceWatch(api, kind, space, cluster, time),
            new ResourceWatch(api, Kinds.Node, "", cluster, time),
        ];
    }

    public WatchedCluster Cluster { get; }

    public IReadOnlyList<ResourceWatch> Watches { get; }

    /// <summary>Identifies the cluster within a fleet, by the start of the UID of its <c>kube-system</c> namespace.
    /// Null until the server has responded, and "" if Weir may not read that namespace.</summary>
    public string? Id => _id;

    /// <summary>The pods of at least one namespace are up to date.</summary>
    public bool KnowsPods => Watches.Any(watch => watch.Kind == Kinds.Pod && watch.IsCurrent);

    /// <summary>Each watch has listed its objects or has failed.</summary>
    public bool HasStarted => Watches.All(watch => watch.IsListed || watch.Fault is not null);

    public Task RunAsync(CancellationToken cancel) => Supervision.RunAllAsync(
        [.. Watches.Select(Func<CancellationToken, Task> (watch) => watch.RunAsync), ReadIdAsync], cancel);

    /// <inheritdoc cref="IServicePlatform.CatchUpAsync"/>
    public async Task<bool> CatchUpAsync(string name)
    {
        var parts = name.Split('/', 2);
        if (!Array.TrueForAll(parts, IsName)) return true;
        using var late = new CancellationTokenSource(HostCheckLimits.ListTimeMax, _time);
        var space = parts[0];
        var byName = $"&fieldSelector=metadata.name%3D{parts[^1]}";
        var reads = new List<Task>();
        foreach (var watch in Watches.Where(watch => watch.IsCurrent && Deployed.Contains(watch.Kind)))
        {
            // A name without a slash can be a namespace, or a workload in any namespace.
            var coversSpace = watch.Namespace.Length == 0 || watch.Namespace == space;
            if (parts.Length == 1) reads.Add(AwaitGenerationsAsync(watch.Kind, watch.Namespace, byName, late.Token));
            if (coversSpace && (parts.Length == 2 || watch.Kind != Kinds.Job))
                reads.Add(AwaitGenerationsAsync(watch.Kind, space, parts.Length == 2 ? byName : "", late.Token));
        }

        try
        {
            await Task.WhenAll(reads);
            return true;
        }
        catch (Exception failure) when (failure is KubernetesException or OperationCanceledException
            or ObjectDisposedException)
        {
            return false;
        }
    }

    private static bool IsName(string text) => text.Length > 0 && char.IsAsciiLetterOrDigit(text[0])
        && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '.');

    private async Task AwaitGenerationsAsync(string kind, string space, string query, CancellationToken late)
    {
        var fresh = new List<ControllerFacts>();
        await _api.ListAsync<JsonElement>(Kinds.GetPath(kind, space), query, Add, ResourceWatch.PageObjects, late);
        while (!fresh.TrueForAll(Cluster.Knows)) await Task.Delay(CatchUpPause, _time, late);

        void Add(JsonElement json) => fresh.Add(ControllerFacts.Read(ObjectKey.Read(kind, json), json));
    }

    private async Task ReadIdAsync(CancellationToken cancel)
    {
        for (var attempts = 1; _id is null; attempts++)
        {
            await Task.Delay(IdRetries.Delay(attempts), _time, cancel);
            // Read the cluster's id only after pods have been listed. A starting API server forbids everything, so an
            // earlier 403 cannot be trusted.
            if (KnowsPods) _id = await TryReadIdAsync(cancel);
        }

        Cluster.NoteChange();
    }

    private async Task<string?> TryReadIdAsync(CancellationToken cancel)
    {
        try
        {
            var system = await _api.FindAsync<Namespace>("api/v1/namespaces/kube-system", cancel);
            var uid = system?.Metadata?.Uid ?? "";
            return uid[..Math.Min(uid.Length, IdLength)];
        }
        catch (KubernetesException failure)
        {
            return failure.Status == HttpStatusCode.Forbidden ? "" : null;
        }
    }
}
