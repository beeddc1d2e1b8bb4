using Weir.Node.Collect.Sources.Files.Globbing;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>The glob of a target and its exclusion, without the labels.</summary>
internal sealed record GlobQuery(string Path, string Exclude)
{
    /// <summary>Whether a text that names an existing file means only that file, as in Promtail, unless it has a star.
    /// In Alloy, it is always a glob.</summary>
    public bool PrefersLiterals { get; init; }

    public static GlobQuery Of(IReadOnlyDictionary<string, string> pattern) => new(
        pattern.GetValueOrDefault(FileMatcher.PathLabel, ""), pattern.GetValueOrDefault(FileMatcher.ExcludeLabel, ""));

    /// <summary>Parses the exclusion, without I/O. It also covers the file that its text names literally, so that such
    /// a file is never sent, even if it appears during a scan.</summary>
    /// <returns>Null if there is no exclusion.</returns>
    /// <exception cref="GlobException">The exclusion is malformed.</exception>
    public GlobPattern? ParseExclusion() =>
        Exclude.Length > 0 ? GlobPattern.ParseExclusion(Exclude).AddLiteral(Exclude) : null;

    /// <param name="youngerThan">Files last modified before this time are skipped. In Unix nanoseconds.</param>
    public GlobResult Find(long youngerThan, LogFileSystem fileSystem)
    {
        if (Path.Length == 0) return new GlobResult { Faults = [FileMatcher.NoPath] };
        try
        {
            var glob = FindLiteral(Path, fileSystem) ?? GlobPattern.Parse(Path);
            var exclude = FindLiteral(Exclude, fileSystem) ?? ParseExclusion();
            var (files, walk) = GlobWalker.Find(glob, exclude, fileSystem);
            var young = new List<string>();
            var ignored = new List<IgnoredFile>();
            foreach (var file in files)
            {
                if (youngerThan > 0 && fileSystem.TryStat(file, out var facts, out _) && facts.Modified < youngerThan)
                    ignored.Add(new IgnoredFile(file, facts));
                else young.Add(file);
            }

            return new GlobResult
            {
                Glob = glob,
                Files = young,
                Ignored = ignored,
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
    }

    /// <summary>Chooses the matching paths among known ones, without I/O.</summary>
    public GlobResult Filter(IEnumerable<string> paths)
    {
        if (Path.Length == 0) return new GlobResult();
        try
        {
            var glob = GlobPattern.Parse(Path);
            var exclude = ParseExclusion();
            var files = paths.Where(path => glob.Matches(path) && exclude?.Matches(path) != true);
            return new GlobResult { Glob = glob, Files = [.. files.Distinct().Order(StringComparer.Ordinal)] };
        }
        catch (GlobException)
        {
            return new GlobResult(); // the glob's scan reports the error
        }
    }

    private GlobPattern? FindLiteral(string text, LogFileSystem fileSystem)
    {
        // `touch *.log` in a folder without logs creates a file with the glob's name, which must not hide the others.
        if (!PrefersLiterals || text.Length == 0 || text.Contains('*', StringComparison.Ordinal)) return null;
        var exists = fileSystem.TryStat(AbsolutePath.Of(text), out var facts, out _);
        return exists && facts.Kind != FileKind.Directory ? GlobPattern.CreateLiteral(text) : null;
    }
}

/// <summary>One glob's part of <see cref="FileMatches"/>.</summary>
internal sealed record GlobResult
{
    /// <summary>Null if the glob is invalid.</summary>
    public GlobPattern? Glob { get; init; }

    public IReadOnlyList<string> Files { get; init; } = [];

    /// <summary>The matching files that are too old.</summary>
    public IReadOnlyList<IgnoredFile> Ignored { get; init; } = [];

    /// <summary>Folders that a matching file may appear in.</summary>
    public HashSet<string> Folders { get; init; } = [];

    public IReadOnlyList<string> Unreadable { get; init; } = [];

    public IReadOnlyList<Fault> Faults { get; init; } = [];

    public string? BrokenLink { get; init; }

    /// <summary>Whether the glob has no <c>**</c> and found no file. Its files are then probably in a folder that
    /// denies access, so such a folder is a problem and not a note.</summary>
    public bool NeedsAllFolders { get; init; }
}
