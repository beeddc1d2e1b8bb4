using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Kubernetes.Targets;

/// <summary>A non-empty pod log file for which no source has stored a position.</summary>
internal sealed record UnreadLog(string Container, DateTimeOffset CreatedAt);

/// <summary>The kubelet's folder <c>NAMESPACE_POD_UID</c>, which is all that remains of a deleted pod.</summary>
internal sealed record PodFolder(string FullName, string Namespace, string Name, string Uid)
{
    private readonly HashSet<string> _positioned = [];

    /// <summary>Whether this is a static pod. Its folder has a hash in place of the UID, and a hash has no
    /// dashes.</summary>
    public bool IsStatic => !Uid.Contains('-');

    public static PodFolder? Parse(string path) =>
        Path.GetFileName(path).Split('_') is [var space, var name, var uid] ? new(path, space, name, uid) : null;

    /// <returns>Null if the folder cannot be listed. The components that read the logs report that.</returns>
    public static string[]? TryList(LogFileSystem files, string folder)
    {
        try
        {
            return files.List(folder);
        }
        catch (Exception unlisted) when (unlisted is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public static IEnumerable<string> ListLogs(LogFileSystem files, string container) =>
        (TryList(files, container) ?? []).Where(path => path.EndsWith(".log", StringComparison.Ordinal));

    public List<UnreadLog> ListUnread(LogFileSystem files, ISourcePositions positions)
    {
        var unread = new List<UnreadLog>();
        var keys = positions.ListComponents().SelectMany(positions.List).Select(position => position.Source.Key);
        foreach (var container in TryList(files, FullName) ?? [])
        {
            foreach (var log in ListLogs(files, container).Except(_positioned).ToList())
            {
                if (!files.TryStat(log, out var facts, out _) || facts.Size == 0) continue;
                var createdAt = UnixNanoseconds.ToTime(facts.Born > 0 ? facts.Born : facts.Modified);
                if (keys.Any(key => key.StartsWith(log, StringComparison.Ordinal))) _positioned.Add(log);
                else unread.Add(new UnreadLog(Path.GetFileName(container), createdAt));
            }
        }

        return unread;
    }

    /// <summary>Creates a target for each container, with the labels that can be derived from the folder
    /// names.</summary>
    public List<MetaLabels> CreateTargets(List<UnreadLog> logs, string? node)
    {
        var workload = PodNames.GetWorkload(Name);
        var pod = new MetaLabels().Set("namespace", Namespace).Set("pod_name", Name).Set("pod_uid", Uid)
            .Set("pod_node_name", node).Set("pod_controller_name", workload == Name ? null : workload);
        return [.. logs.Select(log => log.Container).Distinct().Select(CreateTarget)];

        MetaLabels CreateTarget(string container) => pod.Copy().Set("pod_container_name", container);
    }
}
