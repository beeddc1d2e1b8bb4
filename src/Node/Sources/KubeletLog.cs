using System.Globalization;

namespace Weir.Node.Sources;

/// <summary>The kubelet names container logs <c>NAMESPACE_POD_UID/CONTAINER/RESTARTS.log</c>.</summary>
internal static class KubeletLog
{
    /// <summary>What Weir logs while it stops is a few lines. More than this is a backlog.</summary>
    public const int StopLogBytesMax = 16 * 1024;

    // A UUID, or the hash of a static pod.
    private static readonly string[] UidFormats = ["D", "N"];

    /// <summary>A pod's host name is its name, unless it uses the node's network. The chart sets the variable.
    /// </summary>
    public static string OwnPodName { get; } =
        Environment.GetEnvironmentVariable("POD_NAME") ?? Environment.MachineName;

    /// <summary>Whether the log belongs to the pod in which this process runs.</summary>
    public static bool IsOfOwnPod(string path) =>
        FindPodUid(path) is { } uid && path.Contains($"_{OwnPodName}_{uid}/", StringComparison.Ordinal);

    /// <summary>Whether the log is that of an agent, a writer or a watcher. The chart and the Kustomize files give all
    /// their containers this name.</summary>
    public static bool IsOfWeir(string path) =>
        FindPodUid(path) is not null && Path.GetFileName(Path.GetDirectoryName(path)) == "weir";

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
