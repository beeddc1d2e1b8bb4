using System.Text.RegularExpressions;
using Weir.Protocol.Batches;

namespace Weir.Routing.Expressions.Filters;

/// <summary>The name under which Weir shows a service. <see cref="ServiceTerm"/> finds its lines by that name. Labels,
/// alert rules and the ids of errors use <see cref="ServiceName"/> instead, because they must not change.</summary>
/// <param name="Scope">A Compose project or a namespace; "" if the labels show none.</param>
internal readonly partial record struct ServiceIdentity(string Scope, string Name)
{
    public string Path => Scope.Length > 0 ? $"{Scope}/{Name}" : Name;

    /// <param name="pod">From <see cref="PodLabels.GetPod(LabelSet, ReadOnlySpan{byte})"/>.</param>
    public static ServiceIdentity Read(LabelSet stream, string pod) => new(
        GetScope(stream),
        ServiceName.FindUnit(stream)?.Value ?? FindWorkload(stream, pod) ?? ServiceName.OfErrors(stream));

    /// <summary>Returns the workload of a pod. Weir shows the workload as the service's name even if the stream has an
    /// application label such as <c>app</c>, so that lines and findings use the same name.</summary>
    /// <returns>Null if the lines do not come from a pod, or if <see cref="ServiceName.FindWorkloadOrPod"/> finds no
    /// name for the pod.</returns>
    public static string? FindWorkload(LabelSet stream, string pod) =>
        PodLabels.FindNamespace(stream) is null ? null : ServiceName.FindWorkloadOrPod(stream, pod);

    /// <summary>As <see cref="ServiceName.FindFormerWorkload"/>, but also for pods with an application label.</summary>
    public static string? FindFormerWorkload(LabelSet stream, ReadOnlySpan<byte> metadata)
    {
        if (PodLabels.FindNamespace(stream) is null) return null;
        return ServiceName.FindFormerWorkload(stream, metadata)
            ?? PodNames.FindFormerTask(PodLabels.GetPod(stream, metadata));
    }

    public static string GetScope(LabelSet stream)
    {
        if (PodLabels.FindNamespace(stream) is { } space) return space;
        foreach (var label in ServiceOrigin.ProjectLabels)
            if (stream.TryGet(label, out var project)) return project;

        return stream.TryGet("container", out var container) ? GetProject(container, ServiceName.Of(stream)) : "";
    }

    /// <returns>"" unless Compose has named the container after a project and that service.</returns>
    public static string GetProject(string container, string service)
    {
        var stem = ComposeContainer().Match(container).Groups[1].Value;
        var suffix = $"-{service}";
        return stem.EndsWith(suffix, StringComparison.Ordinal) ? stem[..^suffix.Length].TrimStart('/') : "";
    }

    /// <returns>The container label up to the end of PROJECT-SERVICE; "" if Compose has not named it.</returns>
    public static string GetComposeStem(LabelSet stream) =>
        stream.TryGet("container", out var container) ? ComposeContainer().Match(container).Groups[1].Value : "";

    /// <summary>Matches the names that Compose gives to containers: PROJECT-SERVICE-NUMBER or
    /// PROJECT-SERVICE-run-ID.</summary>
    [GeneratedRegex(@"^(/?\w[\w.-]*?)-(?:[0-9]+|run-[0-9a-f]+)$")]
    private static partial Regex ComposeContainer();
}
