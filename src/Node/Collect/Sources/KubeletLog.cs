using System.Globalization;
using Weir.Node.OperatingSystem;

namespace Weir.Node.Collect.Sources;

/// <summary>The kubelet names container logs <c>NAMESPACE_POD_UID/CONTAINER/RESTARTS.log</c>.</summary>
internal static class KubeletLog
{
    /// <summary>The most that Weir is expected to log while it stops. Up to this many unread bytes in the log of a Weir
    /// pod are not reported as lost.</summary>
    public const int StopLogBytesMax = 16 * 1024;

    // The Guid formats of a pod's UID: a UUID with dashes, or the 32 hex digits of a static pod's hash.
    private static readonly string[] UidFormats = ["D", "N"];

    /// <summary>The name of the pod in which this process runs. The Helm chart sets <c>POD_NAME</c>. The fallback is
    /// the host name, which is the pod's name unless the pod uses the node's network.</summary>
    public static string OwnPodName { get; } =
        Environment.GetEnvironmentVariable("POD_NAME") ?? HostName.Short;

    /// <summary>Whether the log belongs to the pod in which this process runs.</summary>
    public static bool IsOfOwnPod(string path) =>
        FindPodUid(path) is { } uid && path.Contains($"_{OwnPodName}_{uid}/", StringComparison.Ordinal);

    /// <summary>Whether the log is that of a container of Weir's chart or Kustomize files.</summary>
    public static bool IsOfWeir(string path) => FindPodUid(path) is not null
        && path.Split('/') is [.., var folder, var container, _]
        && IsWeirContainer(folder.Split('_')[1], container, OwnPodName);

    /// <summary>Whether a container is one of Weir's. Agents, writers and watchers run in a container named "weir". The
    /// helper containers have common names, so they count only in pods of the same Helm release as this
    /// agent.</summary>
    public static bool IsWeirContainer(string pod, string container, string ownPod)
    {
        if (container == "weir") return true;
        var releaseLength = ownPod.LastIndexOf("-agent-", StringComparison.Ordinal);
        if (releaseLength < 0) return false;
        var release = ownPod[..releaseLength];
        return container switch
        {
            "wait-for-dns" => pod.StartsWith($"{release}-writer-", StringComparison.Ordinal),
            "agent" or "events" or "writer" => pod.StartsWith($"{release}-validate-", StringComparison.Ordinal),
            _ => false,
        };
    }

    /// <returns>The pod's UID from the path of a container log, or null if the path is not named as the kubelet names
    /// those logs.</returns>
    public static string? FindPodUid(string path) =>
        path.Split('/') is [.., var pod, _, _] && pod.Split('_') is [_, _, var uid]
        && UidFormats.Any(format => Guid.TryParseExact(uid, format, out _)) ? uid : null;

    /// <summary>Whether the container has been restarted, so that nothing more is written to this log.</summary>
    /// <returns>False if the path is not named as the kubelet names container logs.</returns>
    public static bool HasNextRun(string path)
    {
        var run = FindRun(path);
        return run is not null && FindPodUid(path) is not null
            && File.Exists(Path.Join(Path.GetDirectoryName(path), $"{run + 1L}.log"));
    }

    /// <returns>How often the container had restarted when it began this log; null for other paths.</returns>
    public static uint? FindRun(string path)
    {
        var isNumbered = uint.TryParse(
            Path.GetFileNameWithoutExtension(path.AsSpan()), NumberStyles.None, CultureInfo.InvariantCulture,
            out var restarts);
        var isPodLog = isNumbered && path.EndsWith(".log", StringComparison.Ordinal)
            && path.Split('/') is [.., var pod, _, _] && pod.Count('_') == 2;
        return isPodLog ? restarts : null;
    }
}
