using System.Text.RegularExpressions;
using Weir.Protocol.Batches;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Determines the service of a stream: the value that Loki gives to the label <c>service_name</c>.</summary>
internal static partial class ServiceName
{
    public const string Name = "service_name";

    public const string Unknown = "unknown_service";

    // The labels that can name a service, in Loki's order. The first one that a stream has is used.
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

    /// <summary>Returns the stream's <c>unit</c> label, unless a label other than <c>job</c> names the service. All
    /// units of a journal share one job, so the unit is the better name.</summary>
    public static Label? FindUnit(LabelSet stream)
    {
        if (!stream.TryGet("unit", out var unit)) return null;
        var job = stream.TryGet("job", out var name) ? name : Unknown;
        return Of(stream) == job ? new Label("unit", unit) : null;
    }

    /// <summary>Returns the service name by which errors are grouped. That is the first of these that applies: the
    /// systemd unit if it is a service with a stable name, the pod's workload (<see cref="FindWorkload"/>), the Docker
    /// Swarm service, or <see cref="Of"/>.</summary>
    /// <remarks>systemd scopes, some instances of template units, and Swarm tasks get a new name each time. Grouping by
    /// those names would split one cause into many errors.</remarks>
    public static string OfErrors(LabelSet stream)
    {
        var unit = FindUnit(stream)?.Value ?? "";
        if (UnitNames.IsService(unit)) return unit;
        return FindWorkload(stream) ?? FindSwarmService(stream) ?? Of(stream);
    }

    /// <summary>Returns the former service name, which groups instances of systemd templates under their job, and pods
    /// under their container. Error ids, silences and the record of known errors can still have that name.</summary>
    /// <returns>Null if <see cref="OfErrors"/> has not changed for this stream.</returns>
    public static string? FindFormer(LabelSet stream, ReadOnlySpan<byte> metadata = default)
    {
        if (FindWorkload(stream, metadata) is { } workload) return workload == Of(stream) ? null : Of(stream);
        var unit = FindUnit(stream)?.Value ?? "";
        return unit.Contains('@') && UnitNames.IsService(unit) ? Of(stream) : null;
    }

    /// <summary>Returns the workload that names a pod's service in place of its container. Many workloads call their
    /// container <c>app</c>, and a sidecar is not a service of its own.</summary>
    /// <param name="metadata">The metadata of a line, which can name the pod.</param>
    /// <returns>Null unless Loki would name the service after the label <c>container</c>, and the pod's name shows a
    /// workload or is stable. Any other pod name may change with each run.</returns>
    public static string? FindWorkload(LabelSet stream, ReadOnlySpan<byte> metadata = default) =>
        IsNamedAfterPodContainer(stream) ? FindWorkloadOrPod(stream, PodLabels.GetPod(stream, metadata)) : null;

    /// <summary>Returns the pod's workload. A pod with a stable name and no workload is a service of its own, unless it
    /// has an application label.</summary>
    public static string? FindWorkloadOrPod(LabelSet stream, string pod)
    {
        var workload = PodNames.FindWorkload(pod, StreamOrigin.GetHost(stream));
        if (workload is not null) return workload;
        return IsNamedAfterPodContainer(stream) && PodNames.IsLasting(pod) ? pod : null;
    }

    /// <summary>Returns the former name of a pod's service: the whole pod name if Kubernetes has not generated it, or
    /// that name without its last word. Filters, error ids, silences and receivers can still have these
    /// names.</summary>
    /// <returns>Null if the former name is the current one.</returns>
    public static string? FindFormerWorkload(LabelSet stream, ReadOnlySpan<byte> metadata = default)
    {
        if (!IsNamedAfterPodContainer(stream)) return null;
        var pod = PodLabels.GetPod(stream, metadata);
        var former = PodNames.FindStaticPod(pod, StreamOrigin.GetHost(stream)) ?? PodNames.GetFormerWorkload(pod);
        return former.Length == 0 || former == FindWorkload(stream, metadata) ? null : former;
    }

    /// <summary>Whether <see cref="FindWorkload"/> depends on the metadata of each line.</summary>
    public static bool MayMixWorkloads(LabelSet stream) =>
        IsNamedAfterPodContainer(stream) && !stream.TryGet(PodLabels.Pod, out _);

    /// <returns>Null unless the stream is named after the container of a Swarm task.</returns>
    public static string? FindSwarmService(LabelSet stream)
    {
        var task = SwarmTask().Match(Of(stream));
        return task.Success ? task.Groups[1].Value : null;
    }

    public static LabelSet AddTo(LabelSet stream, LabelSets labelSets) =>
        stream.TryGet(Name, out _) ? stream : labelSets.With(stream, Name, Of(stream));

    private static bool IsNamedAfterPodContainer(LabelSet stream)
    {
        if (PodLabels.FindNamespace(stream) is null) return false;
        // Skip the first source, service_name, because a store and k8s-monitoring copy the container's name to it.
        foreach (var source in Sources.AsSpan(1))
            if (stream.TryGet(source, out var name)) return source == "container" && name == Of(stream);
        return false;
    }

    /// <summary>Matches the container name of a Docker Swarm task: SERVICE.SLOT.TASK, or SERVICE.NODE.TASK for a global
    /// service. An id has 25 base-36 digits.</summary>
    [GeneratedRegex(@"^(.+)\.(?:[0-9]+|[0-9a-z]{25})\.[0-9a-z]{25}$")]
    private static partial Regex SwarmTask();
}
