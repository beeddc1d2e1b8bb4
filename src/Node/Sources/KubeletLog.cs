using System.Globalization;
using Weir.Node.Platform;

namespace Weir.Node.Sources;

/// <summary>The kubelet names container logs <c>NAMESPACE_POD_UID/CONTAINER/RESTARTS.log</c>.</summary>
internal static class KubeletLog
{
    /// <summary>Weir logs only a few lines while it stops. More unread bytes than this count as a backlog.</summary>
    public const int StopLogBytesMax = 16 * 1024;

    // A UUID, or the hash of a static pod.
    private static readonly string[] UidFormats = ["D", "N"];

    /// <summary>A pod's host name is its name, unless it uses the node's network. The chart sets the variable.
    /// </summary>
    public static string OwnPodName { get; } =
        Environment.GetEnvironmentVariable("POD_NAME") ?? HostName.Short;

    /// <summary>Whether the log belongs to the pod in which this process runs.</summary>
    public static bool IsOfOwnPod(string path) =>
        FindPodUid(path) is { } uid && path.Contains($"_{OwnPodName}_{uid}/", StringComparison.Ordinal);

    /// <summary>Whether the log is that of a container of Weir's chart or Kustomize files.</summary>
    public static bool IsOfWeir(string path) => FindPodUid(path) is not null
        && path.Split('/') is [.., var folder, var container, _]
        && IsWeirContainer(folder.Split('_')[1], container, OwnPodName);

    /// <summary>Agents, writers and watchers run in a container named "weir". The helper containers have common names,
    /// so they count only in pods of the same release as this agent.</summary>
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

    /// <returns>Null for any other kind of file.</returns>
    public static string? FindPodUid(string path) =>
        path.Split('/') is [.., var pod, _, _] && pod.Split('_') is [_, _, var uid]
        && UidFormats.Any(format => Guid.TryParseExact(uid, format, out _)) ? uid : null;

    /// <summary>Whether the container has been restarted, so that nothing more is written to this log.</summary>
    /// <returns>False for any other kind of file.</returns>
    public static bool HasNextRun(string path) =>
        path.EndsWith(".log", StringComparison.Ordinal)
        && uint.TryParse(
            Path.GetFileNameWithoutExtension(path.AsSpan()), NumberStyles.None, CultureInfo.InvariantCulture,
            out var restarts)
        && FindPodUid(path) is not null
        && File.Exists(Path.Join(Path.GetDirectoryName(path), $"{restarts + 1L}.log"));
}
