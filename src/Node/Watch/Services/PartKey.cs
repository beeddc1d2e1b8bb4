using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Services;

/// <summary>Identifies the lines and containers that a node reports together.</summary>
/// <param name="PodGroup">The pattern of the pods' names, such as <c>cart-*</c>, or the name of a long-lived pod, such
/// as <c>db-0</c>. It separates workloads whose lines have the same service name. Empty if no pod is known.</param>
internal readonly record struct PartKey(string Project, string Name, string PodGroup = "", string Workload = "")
{
    public static PartKey Read(ServicePart part) =>
        new(part.Project, part.Name, part.PodGroups.FirstOrDefault(""), part.Workload);

    public ServicePart CreatePart()
    {
        var part = new ServicePart { Project = Project, Name = Name, Workload = Workload };
        if (PodGroup.Length > 0) part.PodGroups.Add(PodGroup);
        return part;
    }
}
