using Weir.Node.Platform.Linux;
using Weir.Node.Sources.Files.Reading;

namespace Weir.Node.Sources.Files.Identity;

/// <summary>What suggests that an excluded file is a generation of a followed log.</summary>
/// <param name="HasGenerationName">It has the log's whole name plus a number or date, or the naming scheme of a proven
/// generation.</param>
/// <param name="IsContemporary">It existed while the followed file still had the log's name.</param>
internal readonly record struct ExclusionEvidence(bool HasGenerationName, bool IsContemporary);

/// <summary>The newest file of a path that is open and has lines or was rotated.</summary>
/// <param name="File">Default if there is none. Its path is null if it is not in the listing.</param>
/// <param name="SeenUntil">Every generation that was created before this time is known. In Unix nanoseconds.</param>
internal readonly record struct FollowedFile(Sibling File, long SeenUntil);

/// <summary>Distinguishes rotated files that an exclusion such as <c>*.gz</c> happens to cover from files that it is
/// meant to keep private. Pure: no I/O, no clock.</summary>
internal static class ExclusionRules
{
    /// <param name="current">The file that the path names now; default if there is none.</param>
    /// <param name="proven">The rotated files that are known by their inode or content.</param>
    public static ExclusionEvidence Weigh(
        Sibling file, in FileFacts current, in FollowedFile followed, IEnumerable<Sibling> proven) => new(
        file.ExtendsName || proven.Any(other => HaveSameScheme(file, other)), IsContemporary(file, current, followed));

    private static bool HaveSameScheme(Sibling file, Sibling other) =>
        file.Kinship == other.Kinship && RotatedNames.GetScheme(file.Path) == RotatedNames.GetScheme(other.Path);

    private static bool IsContemporary(Sibling file, in FileFacts current, in FollowedFile followed)
    {
        var facts = file.Facts;
        var created = facts.Born == 0 ? facts.Modified : facts.Born;
        if (created < followed.SeenUntil) return true;
        // Only a copy is created while the path already names its present file.
        if (!file.IsCompressed && current.Born != 0 && facts.Born > current.Born
            && !IdentityRules.IsWrittenAsCopy(facts, current)) return true;

        var rotated = followed.File.Facts;
        if (rotated == default) return false;
        if (rotated.Identity == current.Identity) return true;

        // An archive may be created long after the rotation. The successors that exist by then have its scheme.
        if (followed.File is { IsCompressed: true, Path: not null })
            return !HaveSameScheme(followed.File, file) && Math.Min(created, facts.Modified) < rotated.Born;

        // A rename sets the change time. So do rsync and a deletion, but long after the rotation.
        if (rotated.Links == 0 || rotated.Born > rotated.Modified) return false;
        return created < rotated.Changed && !MayHaveChangedAgain(followed.File, file, current);
    }

    /// <summary>Whether the change time of a rotated file may be later than its rotation, and than the creation of its
    /// successor.</summary>
    private static bool MayHaveChangedAgain(Sibling rotated, Sibling successor, in FileFacts current)
    {
        // Each rotation renames app.log.1 to app.log.2, and then the successor to app.log.1. Dated names stay.
        var isNumbered = rotated.Path is not null && !rotated.AddsDate && HaveSameScheme(rotated, successor);
        if (isNumbered && HasLowerNumber(successor, rotated)) return true;
        var facts = successor.Facts;
        if (facts.Changed < rotated.Facts.Changed) return false;
        if (facts.Changed > facts.Modified) return true; // both were renamed, or got another owner

        // An application writes to the rotated file until it reopens its log.
        var wasWrittenLast = rotated.Facts.Changed == rotated.Facts.Modified;
        return wasWrittenLast && rotated.Facts.Changed < current.Born
            && facts.Born > rotated.Facts.Modified - FilePlace.TimesMargin;
    }

    private static bool HasLowerNumber(Sibling file, Sibling other)
    {
        var name = RotatedNames.TrimCompression(Path.GetFileName(file.Path.AsSpan()));
        var otherName = Path.GetFileName(other.Path.AsSpan());
        return name.Length == otherName.Length ? name.SequenceCompareTo(otherName) < 0 : name.Length < otherName.Length;
    }
}
