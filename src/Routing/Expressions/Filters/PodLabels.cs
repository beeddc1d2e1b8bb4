using System.Text;
using System.Text.RegularExpressions;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Reads the labels that Helm charts give to the lines of pods.</summary>
internal static partial class PodLabels
{
    public const string Namespace = "namespace";
    public const string Pod = "pod";

    /// <returns>The Kubernetes namespace, or null if the stream's lines do not come from a pod. A namespace label alone
    /// does not prove a pod, because Kubernetes events have that label too.</returns>
    public static string? FindNamespace(LabelSet stream)
    {
        if (!stream.TryGet(Namespace, out var space)) return null;
        if (stream.TryGet(Pod, out _)) return space;
        // A Docker host can have a static namespace label, so a Compose project label rules out a pod. The exception is
        // a stream with service_namespace, which k8s-monitoring sets.
        for (var i = 0; i < ServiceOrigin.ProjectLabels.Count; i++)
        {
            if (stream.TryGet(ServiceOrigin.ProjectLabels[i], out _) && !stream.TryGet("service_namespace", out _))
                return null;
        }

        return stream.TryGet("container", out var container) && !DockerName().IsMatch(container) ? space : null;
    }

    /// <param name="metadata">The line's structured metadata, encoded for <see cref="MetadataReader"/>.</param>
    /// <returns>"" if neither the labels nor the metadata name a pod.</returns>
    public static string GetPod(LabelSet stream, ReadOnlySpan<byte> metadata) =>
        stream.TryGet(Pod, out var pod) ? pod : Encoding.UTF8.GetString(GetPod(metadata));

    public static ReadOnlySpan<byte> GetPod(ReadOnlySpan<byte> metadata)
    {
        for (var pairs = new MetadataReader(metadata); pairs.Read();)
            if (pairs.Name.SequenceEqual("pod"u8)) return pairs.Value;
        return [];
    }

    /// <summary>Matches the names of Docker containers. Kubernetes does not allow "/", "_" or "." in a container name,
    /// and Compose writes PROJECT-SERVICE-NUMBER.</summary>
    [GeneratedRegex("[/_.]|-.+-[0-9]+$")]
    private static partial Regex DockerName();
}
