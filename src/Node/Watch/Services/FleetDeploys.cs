using System.Collections.Concurrent;
using Google.Protobuf;
using Weir.Node.Operate.Errors;
using Weir.Node.Operate.Search;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Watch.Services;

/// <summary>The deploys of all nodes, for the list of errors.</summary>
/// <param name="nodeNames">The names of all nodes, including those without a deploy.</param>
internal sealed class FleetDeploys(ICollection<(string Host, Deploy Deploy)> deploys, HashSet<string> nodeNames)
    : IDeployHistory
{
    /// <summary>The deploys, indexed by both service name and container name, because lines can be named after
    /// either.</summary>
    private readonly ILookup<string, (string Host, Deploy Deploy)> _byName = deploys
        .Where(known => !known.Deploy.IsRollout)
        .SelectMany(known => new[] { known.Deploy.Service, known.Deploy.Container }, (known, name) => (known, name))
        .ToLookup(named => named.name, named => named.known);

    private readonly ILookup<string, Deploy> _rolloutsByNamespace =
        deploys.Select(known => known.Deploy).Where(deploy => deploy.IsRollout).ToLookup(deploy => deploy.Project);

    /// <summary>Reads the deploys of the running nodes that may have any after <paramref name="from"/>. Deploys are
    /// only context for errors, so a node that does not answer is skipped.</summary>
    /// <param name="from">Milliseconds since the epoch.</param>
    public static async Task<IDeployHistory> ReadAsync(
        Participation cluster, long from, TimeProvider time, CancellationToken cancel)
    {
        var roster = Roster.Read(cluster.Members);
        var nodes = roster.Running
            .Where(node => (CheckedNode.Read(node)?.Report.LastDeployAt ?? long.MaxValue) > from).ToList();
        var found = new ConcurrentQueue<(string, Deploy)>();
        using var timeUp = new CancellationTokenSource(ServiceLimits.GetFleetTimeMax(nodes.Count), time);
        using var late = CancellationTokenSource.CreateLinkedTokenSource(timeUp.Token, cancel);
        await Parallel.ForEachAsync(
            nodes, new ParallelOptions { MaxDegreeOfParallelism = ServiceLimits.NodesAtOnceMax }, async (node, _) =>
            {
                foreach (var deploy in await AskAsync(cluster, node, from, late.Token))
                    found.Enqueue((node.State.Name, deploy));
            });
        return new FleetDeploys([.. found], [.. roster.Nodes.Select(node => node.State.Name)]);
    }

    public string? DescribeOnset(ErrorKind kind, long readFrom)
    {
        var origin = kind.FirstOrigin ?? new ErrorOrigin("", "", "");
        var own = _byName[kind.Service.TrimStart('/')].Concat(_byName[origin.Container].Where(IsOfContainer))
            .Where(known => known.Host == origin.Host || !nodeNames.Contains(origin.Host))
            .Where(known => IsOfContainer(known) || IsOfProject(known.Deploy)).Select(known => known.Deploy);
        var seenAt = kind.First / UnixNanoseconds.PerMillisecond;
        var deploy = string.IsNullOrEmpty(origin.Pod) ? Deploys.FindBeforeError(own, seenAt, origin.Container)
            : FindRollout(origin.Project, origin.Pod, seenAt);
        if (deploy is null || kind.IsOld || readFrom / UnixNanoseconds.PerMillisecond >= deploy.At) return null;
        return Deploys.DescribeOnset(deploy, seenAt);

        bool IsOfContainer((string Host, Deploy Deploy) known) =>
            origin.Container.Length > 0 && known.Deploy.Container == origin.Container;

        bool IsOfProject(Deploy other) =>
            origin.Project.Length > 0 ? other.Project == origin.Project : !other.HasNamesake;
    }

    /// <summary>Finds the Kubernetes rollout that preceded an error. It looks up the error's pod, because the pod
    /// identifies the workload regardless of the lines' service name and node.</summary>
    private Deploy? FindRollout(string space, string pod, long seenAt) => Deploys.FindBeforeError(
        _rolloutsByNamespace[space].Where(rollout => rollout.FirstPods.ContainsKey(pod)), seenAt, pod);

    private static async Task<IList<Deploy>> AskAsync(
        Participation cluster, Member node, long from, CancellationToken late)
    {
        try
        {
            var request = new Request { ListServices = new ListServices { OnlyNames = true, DeploysFrom = from } };
            var answer = await cluster.Requests.AskAsync(node.Id, request, late);
            return answer.IsError ? [] : ServiceReport.Parser.ParseFrom(answer.Json.Span).Deploys;
        }
        catch (Exception failure) when (failure is OperationCanceledException or InvalidProtocolBufferException)
        {
            return [];
        }
    }
}
