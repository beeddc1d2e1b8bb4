using Weir.Node.Collect.Sources.Files.Globbing;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>Expands targets with globs into one target per file, for <c>local.file_match</c> and the <c>file_match</c>
/// block.</summary>
internal static class FileMatcher
{
    public const string PathLabel = "__path__";
    public const string ExcludeLabel = "__path_exclude__";

    public static readonly Fault NoPath = FileFaults.TargetInvalid.Create().With("label", PathLabel);

    /// <param name="youngerThan">Files last modified before this time are skipped. In Unix nanoseconds.</param>
    /// <param name="prefersLiterals">As in <see cref="GlobQuery.PrefersLiterals"/>.</param>
    public static FileMatches Match(
        IReadOnlyList<IReadOnlyDictionary<string, string>> patterns, long youngerThan, LogFileSystem? fileSystem = null,
        bool prefersLiterals = false)
    {
        var matches = new FileMatches();
        foreach (var pattern in patterns)
        {
            var query = GlobQuery.Of(pattern) with { PrefersLiterals = prefersLiterals };
            matches.Add(pattern, query.Find(youngerThan, fileSystem ?? LogFileSystem.Default));
        }

        return matches;
    }

    /// <summary>Creates the target for one matched file: the pattern's labels with the file's path.</summary>
    public static IReadOnlyDictionary<string, string> TargetOf(IReadOnlyDictionary<string, string> pattern, string file)
    {
        var target = new Dictionary<string, string>(pattern, StringComparer.Ordinal) { [PathLabel] = file };
        target.Remove(ExcludeLabel);
        return target;
    }
}

/// <summary>What the globs of one component match now.</summary>
internal sealed class FileMatches
{
    /// <summary>One target for each matched file, in the order of the patterns, and then by path.</summary>
    public List<IReadOnlyDictionary<string, string>> Targets { get; } = [];

    /// <summary>For each glob that leaves files out for their age, those files as they were first seen.</summary>
    public List<IReadOnlyList<IgnoredFile>> Ignored { get; } = [];

    /// <summary>Whether some glob has no result yet, because its first scan has not returned.</summary>
    public bool IsIncomplete { get; set; }

    /// <summary>Whether it is acceptable that the globs find no readable file.</summary>
    public bool IsOptional { get; set; }

    /// <summary>Faults for invalid patterns and unreadable folders.</summary>
    public List<Fault> Faults { get; } = [];

    /// <summary>The <see cref="Faults"/> for unreadable folders that are problems only because their glob matched no
    /// file. Otherwise they would be notes.</summary>
    public HashSet<Fault> Suspected { get; } = [];

    /// <summary>The valid patterns, with their labels.</summary>
    public List<(GlobPattern Glob, IReadOnlyDictionary<string, string> Labels)> Globs { get; } = [];

    /// <summary>A matching symbolic link whose target does not exist, or null if there is none.</summary>
    public string? BrokenLink { get; set; }

    /// <summary>Folders that could not be listed.</summary>
    public HashSet<string> Unreadable { get; } = new(StringComparer.Ordinal);

    public PodMatches Pods { get; } = new();

    public void Add(IReadOnlyDictionary<string, string> pattern, GlobResult result)
    {
        if (result.Glob is not null) Pods.Add(pattern, result);
        BrokenLink ??= result.BrokenLink;
        Unreadable.UnionWith(result.Unreadable);
        if (result.Ignored.Count > 0) Ignored.Add(result.Ignored);
        if (result.Glob is not null) Globs.Add((result.Glob, pattern));
        foreach (var fault in result.Faults)
        {
            var isSuspected = result.NeedsAllFolders && fault.Kind == FileFaults.Skipped;
            Faults.Add(isSuspected ? fault.ChangeKind(FileFaults.FolderUnreadable) : fault);
            if (isSuspected) Suspected.Add(Faults[^1]);
        }

        foreach (var file in result.Files) Targets.Add(FileMatcher.TargetOf(pattern, file));
    }

    /// <summary>Keeps earlier targets below unreadable folders. A failed listing does not show that they are
    /// gone.</summary>
    public void KeepUnlisted(FileMatches earlier)
    {
        if (Unreadable.Count == 0) return;
        var found = Targets.Select(target => target[FileMatcher.PathLabel]).ToHashSet(StringComparer.Ordinal);
        Targets.AddRange(earlier.Targets.Where(target =>
            !found.Contains(target[FileMatcher.PathLabel]) && IsUnlisted(target[FileMatcher.PathLabel])));

        bool IsUnlisted(string path) =>
            Unreadable.Contains(path) || (Path.GetDirectoryName(path) is { } folder && IsUnlisted(folder));
    }

    public bool HasSameTargets(FileMatches other)
    {
        if (Targets.Count != other.Targets.Count) return false;
        for (var i = 0; i < Targets.Count; i++)
        {
            var (mine, others) = (Targets[i], other.Targets[i]);
            if (ReferenceEquals(mine, others)) continue;
            if (mine.Count != others.Count) return false;
            foreach (var (name, value) in mine)
                if (!others.TryGetValue(name, out var same) || same != value) return false;
        }

        return true;
    }
}
