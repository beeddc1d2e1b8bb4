using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Events;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>The Kubernetes platform, which watches workloads. It has its own connection, so that a failure here does
/// not affect the events that its component collects.</summary>
internal sealed class WorkloadWatch(EventSourceOptions options, PlatformContext context) : IServicePlatform
{
    private const string Subject = "Kubernetes workloads";

    /// <summary>How long a watch may fail before that is a fault, so that a restart of the API server is
    /// tolerated.</summary>
    private static readonly TimeSpan FailureTimeMax = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan OversizedRetryDelay = TimeSpan.FromHours(1);

    private volatile ClusterSession? _session;

    /// <summary>Why the last session has ended.</summary>
    private volatile Fault? _stop;

    /// <summary>The limit on pods, nodes and controllers, including old ReplicaSets and Jobs. That many fit into the
    /// Helm chart's 256 MiB.</summary>
    public int ObjectsMax { get; init; } = 50_000;

    public PlatformKind Kind => PlatformKind.Kubernetes;

    public IReadOnlyList<string> Namespaces => options.Namespaces;

    /// <summary>Always true: the configuration asks for this watch explicitly, so it is never an unused
    /// default.</summary>
    public bool HasConnected => true;

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            var delay = RetryDelay;
            try
            {
                await WatchAsync(cancel);
            }
            catch (ComponentException unusable)
            {
                _stop = KubernetesFaults.WorkloadsUnchecked.Create().With("error", unusable.Message);
            }
            catch (ClusterTooLargeException)
            {
                _stop = KubernetesFaults.TooManyObjects.Create().With("limit", ObjectsMax);
                delay = OversizedRetryDelay;
            }

            context.Changed.Set();
            await Task.Delay(delay, context.Time, cancel);
        }
    }

    public HostReport Read()
    {
        var session = FindStarted();
        var id = session?.Id;
        // While the cluster's id is unknown, send an empty report, which keeps the open findings from resolving.
        var cluster = new ClusterReport();
        if (id is not null) cluster = new ClusterReport(session!.Cluster.Review(session.Watches).Report) { Id = id };
        var report = new HostReport { Clusters = { cluster } };
        if (id is not null && session!.KnowsPods) report.CheckedPlatforms.Add(Kind);
        var reason = session is null ? _stop?.Cause ?? "Weir is listing them"
            : ListFailed(session).Select(watch => watch.Fault?.Cause).FirstOrDefault();
        if (cluster.Readings.CountBy(reading => reading.Check).Any(same => same.Value == HostCheckLimits.ReadingsMax))
            reason ??= $"only the oldest {HostCheckLimits.ReadingsMax} troubles of one kind become findings";
        if (reason is not null) report.Gaps.Add(new HostGap { Subject = Subject, Reason = reason });
        return report;
    }

    public DateTimeOffset? FindNextChange(DateTimeOffset after)
    {
        var next = _session?.Cluster.Snapshot.NextAlertAt;
        return next > after ? next : null;
    }

    public Task<bool> CatchUpAsync(string name) => FindStarted()?.CatchUpAsync(name) ?? Task.FromResult(false);

    public Task<List<InstancePart>?> ListAsync(Func<InstancePart, bool> needsDetails)
    {
        var session = FindStarted();
        if (session?.KnowsPods != true) return Task.FromResult<List<InstancePart>?>(null);
        var now = context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var states = session.Cluster.Review(session.Watches).States;
        return Task.FromResult<List<InstancePart>?>(
            [.. states.SelectMany(state => WorkloadInstances.Describe(state, now))]);
    }

    public List<Deploy> ListDeploys() => _session?.Cluster.Snapshot.Rollouts ?? [];

    public List<ServiceEvent> ListEvents()
    {
        var cluster = _session?.Cluster;
        if (cluster is null) return [];
        var crashes = cluster.Snapshot.States.SelectMany(state => WorkloadInstances.ListCrashes(state.Workload));
        return [.. crashes, .. cluster.ListWarnings()];
    }

    public List<Fault> ListFaults()
    {
        var session = FindStarted();
        var stop = _stop;
        if (session is null) return stop is null ? [] : [stop];
        // An unreachable server is skipped here, because the event source reports it.
        var failure = ListFailed(session).Where(watch => !watch.IsListed || watch.FailingFor >= FailureTimeMax)
            .Select(watch => watch.Fault).FirstOrDefault(fault => fault?.Kind != KubernetesFaults.Unreachable);
        var faults = session.Cluster.Snapshot.AgentFaults;
        if (failure is null) return faults;
        return [.. faults, KubernetesFaults.WorkloadsUnchecked.Create().With("error", failure["error"])];
    }

    private ClusterSession? FindStarted()
    {
        var session = _session;
        return session?.HasStarted == true ? session : null;
    }

    /// <summary>Lists the failed watches. The node watch counts only if agents are checked, because a namespaced Role
    /// cannot grant access to nodes.</summary>
    private IEnumerable<ResourceWatch> ListFailed(ClusterSession session) => session.Watches.Where(watch =>
        watch.Fault is not null && (watch.Kind != Kinds.Node || options.Workloads!.Agents.Length > 0));

    private async Task WatchAsync(CancellationToken cancel)
    {
        using var api = KubernetesApi.Open(options.Client, context.Time);
        var names = options.Workloads!.Agents.Split('/');
        ObjectKey? agents = names.Length == 2 ? new ObjectKey(Kinds.DaemonSet, names[0], names[1]) : null;
        var cluster = new WatchedCluster(context, agents, ObjectsMax);
        var session = new ClusterSession(api, options.Namespaces, cluster, context.Time);
        _session = session;
        try
        {
            await session.RunAsync(cancel);
        }
        finally
        {
            _session = null;
        }
    }
}
