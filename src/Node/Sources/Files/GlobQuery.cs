using Weir.Node.Sources.Files.Globbing;
using Weir.Node.Sources.Files.Reading;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Sources.Files;

/// <summary>The glob of a target and its exclusion, without the labels.</summary>
internal sealed record GlobQuery(string Path, string Exclude)
{
    public static GlobQuery Of(IReadOnlyDictionary<string, string> pattern) => new(
        pattern.GetValueOrDefault(FileMatcher.PathLabel, ""), pattern.GetValueOrDefault(FileMatcher.ExcludeLabel, ""));

    /// <param name="youngerThan">Files last modified before this time are skipped. In Unix nanoseconds.</param>
    public GlobResult Find(long youngerThan, LogFileSystem fileSystem)
    {
        if (Path.Length == 0) return new GlobResult { Faults = [FileMatcher.NoPath] };
        try
        {
            var glob = GlobPattern.Parse(Path);
            var exclude = Exclude.Length > 0 ? GlobPattern.ParseExclusion(Exclude) : null;
            var (files, walk) = GlobWalker.Find(glob, exclude, fileSystem);
            return new GlobResult
            {
                Glob = glob,
                Files = [.. files.Where(file => !IsOld(file))],
                Folders = walk.Folders,
                Unreadable = [.. walk.Unreadable.Keys],
                Faults = [.. walk.Unreadable.Values],
                BrokenLink = walk.BrokenLink,
                NeedsAllFolders = files.Count == 0 && !glob.IsRecursive,
            };
        }
        catch (GlobException wrong)
        {
            return new GlobResult { Faults = [FileFaults.TargetInvalid.Create().With("error", wrong.Message)] };
        }

        bool IsOld(string file) =>
            youngerThan > 0 && fileSystem.TryStat(file, out var facts, out _) && facts.Modified < youngerThan;
    }

    /// <summary>Chooses the matching paths among known ones, without I/O.</summary>
    public GlobResult Filter(IEnumerable<string> paths)
    {
        if (Path.Length == 0) return new GlobResult();
        try
        {
            var glob = GlobPattern.Parse(Path);
            var exclude = Exclude.Length > 0 ? GlobPattern.ParseExclusion(Exclude) : null;
            var files = paths.Where(path => glob.Matches(path) && exclude?.Matches(path) != true);
            return new GlobResult { Glob = glob, Files = [.. files.Distinct().Order(StringComparer.Ordinal)] };
        }
        catch (GlobException)
        {
            return new GlobResult(); // the glob's scan reports the error
        }
    }
}

/// <summary>One glob's part of <see cref="FileMatches"/>.</summary>
internal sealed record GlobResult
{
    /// <summary>Null if the glob is invalid.</summary>
    public GlobPattern? Glob { get; init; }

    public IReadOnlyList<string> Files { get; init; } = [];

    /// <summary>Folders that a matching file may appear in.</summary>
    public HashSet<string> Folders { get; init; } = [];

    public IReadOnlyList<string> Unreadable { get; init; } = [];

    public IReadOnlyList<Fault> Faults { get; init; } = [];

    public string? BrokenLink { get; init; }

    /// <summary>Whether the glob has no <c>**</c> and found no file. Its files are then probably in a folder that
    /// denies access, so such a folder is a problem and not a note.</summary>
    public bool NeedsAllFolders { get; init; }
}
