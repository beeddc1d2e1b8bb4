using Weir.Node.Collect.Sources.Files.Identity;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Combines a folder listing with the tail's history and the configuration, as evidence for
/// <see cref="IdentityRules"/>.</summary>
internal static class ListingEvidence
{
    /// <summary>Pairs each file of a listing with the evidence that needs none of its content.</summary>
    /// <param name="archives">Files that are known to be compressed generations.</param>
    public static List<FileEvidence> Describe(
        TailedPath path, Generations files, List<Sibling> siblings, List<Sibling> archives)
    {
        var current = siblings.Find(file => file.Path == path.Name).Facts;
        List<Sibling> proven = [.. siblings.Where(file => files.HasHeld(file.Facts)), .. archives];
        var history = files.GetHistory(current.Identity);
        var excluded = FindExcluded(path, siblings);
        var isExcluded = excluded.Count == 0 ? null : path.Setting.FindExclusion(path.Name);
        var followed = excluded.Count == 0 ? default : files.ReviewFollowed(siblings, current.Identity);
        if (followed.File.Path is null && archives.Count > 0) followed = followed with { File = archives[^1] };
        return siblings.ConvertAll(file => new FileEvidence(file, current)
        {
            History = history,
            IsKnownInode = files.HasHeld(file.Facts),
            IsKnownScheme = proven.Exists(other => other.Kinship == file.Kinship),
            IsOtherTarget = file.Path != path.Name && !file.IsCompressed && path.Setting.Targets.Contains(file.Path),
            Exclusion = excluded.Contains(file.Path)
                ? ExclusionRules.Weigh(file, current, followed, proven, IsExcludedBySuffix(file)) : null,
        });

        // An exclusion such as *.gz would cover the log's own name with that suffix too. One such as shop_*.gz would
        // not, and is aimed at these files.
        bool IsExcludedBySuffix(Sibling file) => file.IsCompressed
            && !isExcluded!(Path.ChangeExtension(file.Path, null))
            && isExcluded(path.Name + Path.GetExtension(file.Path));
    }

    /// <summary>Finds the paths of the excluded files. A file stays excluded when it is compressed.</summary>
    public static HashSet<string> FindExcluded(TailedPath path, List<Sibling> siblings)
    {
        var excluded = new HashSet<string>(StringComparer.Ordinal);
        Predicate<string>? isExcluded = null;
        foreach (var file in siblings)
        {
            if (file.Path == path.Name) continue;
            isExcluded ??= path.Setting.FindExclusion(path.Name);
            if (isExcluded(file.Path) || (file.IsCompressed && isExcluded(Path.ChangeExtension(file.Path, null))))
                excluded.Add(file.Path);
        }

        return excluded;
    }
}
