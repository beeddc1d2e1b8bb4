using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Watch.Services;

/// <summary>One service on one node.</summary>
internal sealed record Share(NodeServices Node, ServicePart Part, ServiceFinding[] Findings)
{
    /// <summary>The service name that the node reported, before this entry was renamed after its Kubernetes
    /// workload.</summary>
    public string ReportedName { get; } = Part.Name;

    public string Host => Node.Host;

    /// <summary>The workload that was derived from the pod names in the lines. Null if there is none.</summary>
    public string? Workload => Part.Workload.Length > 0 ? Part.Workload : null;

    public bool IsOnlyStored => !Part.IsRead && Part.Containers.Count == 0 && Findings.Length == 0;

    public bool IsOfKubernetes => Part.ProjectLabel == PodLabels.Namespace;

    /// <summary>Whether the share is a Kubernetes workload or a finding about one. Its node only watches the cluster,
    /// and is not a host of the service.</summary>
    public bool IsOfCluster => IsOfKubernetes && Part.Containers.Count + Findings.Length > 0;
}
