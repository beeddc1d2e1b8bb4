using Weir.Protocol.Batches;

namespace Weir.Routing.Expressions.Filters;

/// <summary>The one rule for the service of a stream: the label <c>service_name</c>, as Loki gives it.</summary>
internal static class ServiceName
{
    public const string Name = "service_name";

    public const string Unknown = "unknown_service";

    // As Loki has them: the first that a stream has names its service.
    private static readonly string[] Sources =
    [
        Name, "service", "app", "application", "app_name", "name", "app_kubernetes_io_name", "container",
        "container_name", "k8s_container_name", "component", "workload", "job", "k8s_job_name",
    ];

    public static string Of(LabelSet stream) => Find(stream)?.Value ?? Unknown;

    /// <returns>The label that names the service; null when none does.</returns>
    public static Label? Find(LabelSet stream)
    {
        foreach (var source in Sources)
            if (stream.TryGet(source, out var name)) return new Label(source, name);
        return null;
    }

    public static LabelSet AddTo(LabelSet stream, LabelSets labelSets) =>
        stream.TryGet(Name, out _) ? stream : labelSets.With(stream, Name, Of(stream));
}
