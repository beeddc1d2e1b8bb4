using Weir.Node.Collect.Sources.Files.Globbing;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>The exclusions of a set of targets, each paired with its target's glob. Thread-safe.</summary>
internal sealed class Exclusions(IReadOnlyList<IReadOnlyDictionary<string, string>> patterns)
{
    private readonly Lazy<List<(GlobPattern Glob, GlobPattern Excluded)>> _parsed = new(() => Parse(patterns));

    public static Exclusions None { get; } = new([]);

    /// <summary>Finds the exclusions of the globs that select a log.</summary>
    public IEnumerable<GlobPattern> Find(string log) => _parsed.Value
        .Where(pair => pair.Glob.Matches(log) && !pair.Excluded.Matches(log)).Select(pair => pair.Excluded);

    /// <summary>Whether some target's glob matches the path, and that target's exclusion matches it too.</summary>
    public bool Rejects(string path) =>
        _parsed.Value.Exists(pair => pair.Glob.Matches(path) && pair.Excluded.Matches(path));

    /// <summary>Whether some target's glob matches the path, and that target's exclusion does not. Each call parses the
    /// globs again.</summary>
    public bool Selects(string path) => patterns.Any(pattern => GlobQuery.Of(pattern).Filter([path]).Files.Count > 0);

    private static List<(GlobPattern, GlobPattern)> Parse(IReadOnlyList<IReadOnlyDictionary<string, string>> patterns)
    {
        var parsed = new List<(GlobPattern, GlobPattern)>();
        foreach (var query in patterns.Select(GlobQuery.Of).Distinct())
        {
            if (query.Path.Length == 0 || query.Exclude.Length == 0) continue;
            try
            {
                parsed.Add((GlobPattern.Parse(query.Path).AddLiteral(query.Path), query.ParseExclusion()!));
            }
            catch (GlobException)
            {
                // Skip an invalid glob here. Its scan reports the error, and finds no files.
            }
        }

        return parsed;
    }
}
