using Weir.Node.Platform.Linux;

namespace Weir.Node.Sources.Files;

/// <summary>What a component says whose globs match no file at all: nobody would notice it otherwise.</summary>
internal static class NoMatch
{
    /// <summary>Describes the paths and globs that cannot match, because the service has its own /tmp.</summary>
    public static IEnumerable<string> DescribeHidden(
        IEnumerable<IReadOnlyDictionary<string, string>> targets, PrivateTmp tmp) =>
        targets.Select(target => target.GetValueOrDefault("__path__", "")).Where(tmp.Hides).Select(PrivateTmp.Describe);

    /// <returns>Cause and remedy; null where nothing was looked for, or old files are left out on purpose.</returns>
    public static string? Describe(
        FileMatches matches, IEnumerable<IReadOnlyDictionary<string, string>> targets, TimeSpan ignoreOlderThan)
    {
        // Only if nothing else matches: the link of a deleted pod is broken until the kubelet removes it.
        if (matches.BrokenLink is { } link && ignoreOlderThan == TimeSpan.Zero)
            return $"{link} is a broken link, and no other file matches; in a container, mount the folder of its "
                + "target, such as /var/lib/docker/containers";
        var globs = targets.Select(target => target.GetValueOrDefault("__path__", ""))
            .Where(glob => glob.Length > 0).Distinct().ToList();
        if (globs.Count == 0 || ignoreOlderThan > TimeSpan.Zero) return null;
        return (globs.Count == 1 ? $"{globs[0]} matches" : $"{globs[0]} and {globs.Count - 1} more globs match")
            + " no file; check the spelling, and in a container whether the folder is mounted: a file is read as soon "
            + "as it appears";
    }
}
