using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Services;

/// <summary>Finds the quiet services whose pods or containers no longer exist. A service counts as gone only if its
/// platform has answered. Pure.</summary>
internal sealed class GoneServices(List<NodeServices> nodes)
{
    private static readonly TimeSpan QuietMin = TimeSpan.FromMinutes(5);

    private readonly HashSet<string> _namespaces = ListWatched(nodes);

    public bool IsGone(ServiceRow row, List<Share> shares)
    {
        if (!IsQuiet(row) || shares.Exists(share => share.Part.Containers.Count > 0)) return false;
        // A Kubernetes service is gone only if its namespace is watched and its lines came from pods. Lines without a
        // pod, such as Kubernetes events, never had a workload.
        if (shares.TrueForAll(share => share.IsOfKubernetes))
        {
            var isWatched = _namespaces.Contains("") || _namespaces.Contains(shares[0].Part.Project);
            return isWatched && shares.Exists(share => share.Part.PodGroups.Count > 0);
        }

        var readers = shares.FindAll(share => share.Part.IsRead);
        return readers.Count > 0 && readers.TrueForAll(share => share.Part.ContainerLabels.Count > 0
            && share.Node.Report.CheckedPlatforms.Contains(PlatformKind.Containers));
    }

    /// <returns>The namespaces whose workloads are all known. An empty string stands for all namespaces.</returns>
    private static HashSet<string> ListWatched(List<NodeServices> nodes)
    {
        var reports = nodes.ConvertAll(node => node.Report);
        if (reports.Exists(report => report.UncheckedPlatforms.Contains(PlatformKind.Kubernetes))) return [];
        return [.. reports.SelectMany(report => report.WatchedNamespaces)];
    }

    private static bool IsQuiet(ServiceRow row)
    {
        var needsAttention = row.Trouble.Length > 0 || row.FailedRun is not null || row.Errors > 0
            || row.BacklogLines > 0;
        // Only a node that reads the service's lines reports a rate. Without a rate, use the age of the last line.
        var isLogging = row.LinesPerMinute is { } rate ? rate > 0 : row.LastLineAgeSeconds < QuietMin.TotalSeconds;
        return !needsAttention && !isLogging;
    }
}
