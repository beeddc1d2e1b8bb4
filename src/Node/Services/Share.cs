using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Services;

/// <summary>One service on one node.</summary>
internal sealed record Share(NodeServices Node, ServicePart Part, ServiceFinding[] Findings)
{
    /// <summary>The name that the node has reported, before its lines joined a workload.</summary>
    public string ReportedName { get; } = Part.Name;

    public string Host => Node.Host;

    /// <summary>The workload that the name of its lines' pods shows; null if it shows none.</summary>
    public string? Workload => Part.Workload.Length > 0 ? Part.Workload : null;

    public bool IsOnlyStored => !Part.IsRead && Part.Containers.Count == 0 && Findings.Length == 0;

    public bool IsOfKubernetes => Part.ProjectLabel == PodLabels.Namespace;

    /// <summary>It has a workload or its finding. The node that watches the cluster is no host of the service.
    /// </summary>
    public bool IsOfCluster => IsOfKubernetes && Part.Containers.Count + Findings.Length > 0;
}
