using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>Finds the running pods of this node whose targets match no file, in one scan.</summary>
internal sealed class PodMatches
{
    private const string Pod = "__meta_kubernetes_pod_";
    private const string HashLabel = Pod + "annotation_kubernetes_io_config_hash";

    private readonly HashSet<string> _matchedUids = new(StringComparer.Ordinal);
    private readonly HashSet<string> _ownNodes = new(StringComparer.Ordinal);
    private readonly List<IReadOnlyDictionary<string, string>> _unmatched = [];

    public void Add(IReadOnlyDictionary<string, string> target, GlobResult result)
    {
        if (!target.TryGetValue(Pod + "uid", out var uid)) return;
        if (result.Files.Count > 0 || result.Ignored.Count > 0)
        {
            _matchedUids.Add(uid);
            _ownNodes.Add(GetNode(target));
            return;
        }

        var isExplained = result.Faults.Count > 0 || target.ContainsKey(FileMatcher.ExcludeLabel);
        if (!isExplained && target.GetValueOrDefault(Pod + "phase") == "Running") _unmatched.Add(target);
    }

    /// <returns>One note for static pods and one for others, where there are any.</returns>
    public IEnumerable<Fault> FindFaults()
    {
        // Many configurations discover the pods of all nodes. This node is one on which some pod has a file.
        var missed = _unmatched
            .Where(target => !_matchedUids.Contains(target[Pod + "uid"]) && _ownNodes.Contains(GetNode(target)))
            .DistinctBy(target => target[Pod + "uid"]);
        foreach (var pods in missed.GroupBy(NeedsHash))
        {
            var first = pods.First();
            var name = $"{first.GetValueOrDefault("__meta_kubernetes_namespace")}/"
                + first.GetValueOrDefault(Pod + "name");
            yield return FileFaults.PodUnmatched.Create(name).With("path", first[FileMatcher.PathLabel])
                .WithPositive("others", pods.Count() - 1).With("replacement", pods.Key ? GetReplacement(first) : null);
        }
    }

    private static string GetNode(IReadOnlyDictionary<string, string> target) =>
        target.GetValueOrDefault(Pod + "node_name", "");

    /// <summary>The kubelet names the folder of a static pod by the hash of its manifest, and not by the UID that the
    /// API has given its mirror pod.</summary>
    private static bool NeedsHash(IReadOnlyDictionary<string, string> target) =>
        target.ContainsKey(HashLabel)
        && target[FileMatcher.PathLabel].Contains(target[Pod + "uid"], StringComparison.Ordinal);

    /// <summary>Returns the <c>replacement</c> of a rule whose first group is <c>HASH/CONTAINER</c>.</summary>
    private static string GetReplacement(IReadOnlyDictionary<string, string> target)
    {
        var path = target[FileMatcher.PathLabel];
        var podFolder = path.LastIndexOf('/', path.IndexOf(target[Pod + "uid"], StringComparison.Ordinal));
        return $"{path[..(podFolder + 1)]}*$1/*.log";
    }
}
