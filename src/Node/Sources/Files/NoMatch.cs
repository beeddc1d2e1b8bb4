namespace Weir.Node.Sources.Files;

/// <summary>What a component says whose globs match no file at all: nobody would notice it otherwise.</summary>
internal static class NoMatch
{
    /// <returns>Cause and remedy; null where nothing was looked for, or old files are left out on purpose.</returns>
    public static string? Describe(IEnumerable<IReadOnlyDictionary<string, string>> targets, TimeSpan ignoreOlderThan)
    {
        var globs = targets.Select(target => target.GetValueOrDefault("__path__", ""))
            .Where(glob => glob.Length > 0).Distinct().ToList();
        if (globs.Count == 0 || ignoreOlderThan > TimeSpan.Zero) return null;
        return (globs.Count == 1 ? $"{globs[0]} matches" : $"{globs[0]} and {globs.Count - 1} more globs match")
            + " no file; check the spelling, and in a container whether the folder is mounted: a file is read as soon "
            + "as it appears";
    }
}
