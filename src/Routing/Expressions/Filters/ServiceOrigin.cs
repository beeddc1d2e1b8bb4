using Weir.Protocol.Batches;

namespace Weir.Routing.Expressions.Filters;

/// <summary>The labels of a stream that distinguish services with the same name. A missing label is "".</summary>
/// <param name="ProjectLabel">The name of the label that has the Compose project or the namespace.</param>
internal readonly record struct ServiceOrigin(string Name, string Project, string ProjectLabel, string Container)
{
    public static IReadOnlyList<string> ProjectLabels { get; } =
        ["compose_project", "com_docker_compose_project", "project"];

    /// <summary>The pod's group, from <see cref="PodNames.GetGroup"/>; "" outside Kubernetes.</summary>
    public string PodGroup { get; init; } = "";

    /// <summary>The pod's workload, from <see cref="ServiceIdentity.FindWorkload"/>; "" if there is none.</summary>
    public string Workload { get; init; } = "";

    public bool IsOfKubernetes => ProjectLabel == PodLabels.Namespace;

    /// <param name="name">The service's name, from <see cref="ServiceName.OfErrors"/>.</param>
    /// <param name="metadata">The metadata of a line, which can name the pod.</param>
    public static ServiceOrigin Read(string name, LabelSet stream, ReadOnlySpan<byte> metadata = default)
    {
        var container = stream.TryGet("container", out var value) ? value : "";
        if (PodLabels.FindNamespace(stream) is { } space)
        {
            var pod = PodLabels.GetPod(stream, metadata);
            return new(name, space, PodLabels.Namespace, container)
            {
                PodGroup = PodNames.GetGroup(pod), Workload = ServiceIdentity.FindWorkload(stream, pod) ?? "",
            };
        }

        for (var i = 0; i < ProjectLabels.Count; i++)
        {
            var label = ProjectLabels[i];
            if (stream.TryGet(label, out var project)) return new(name, project, label, container);
        }

        return new(name, "", "", container);
    }
}
