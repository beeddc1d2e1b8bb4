using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files.Identity;

/// <summary>The evidence for and against an excluded file being a rotated file of a tailed log.</summary>
/// <param name="HasGenerationName">Whether the file's name is the log's whole name plus a number or date, or follows
/// the naming scheme of a file that is known to be a rotated file of the log. Also true for a dated archive that was
/// made after the last read, if only its compression suffix excludes it.</param>
/// <param name="IsContemporary">Whether the file already existed while the tailed file still had the log's name. It
/// then cannot be a later rotation of that log.</param>
internal readonly record struct ExclusionEvidence(bool HasGenerationName, bool IsContemporary);

/// <summary>The file that a tail is following, against whose times an excluded file is compared. It is the tail's
/// newest open file from which lines were read, or which was rotated.</summary>
/// <param name="File">Default if there is no such file. Its path is null if the folder listing does not contain
/// it.</param>
/// <param name="SeenUntil">The tail knows all current and rotated files of its path that were created before this time.
/// In Unix nanoseconds.</param>
/// <param name="QuietUntil">The log had not changed at this time, so no file from before it can be an unseen rotated
/// file. In Unix nanoseconds.</param>
internal readonly record struct FollowedFile(Sibling File, long SeenUntil, long QuietUntil);

/// <summary>Distinguishes rotated files that an exclusion such as <c>*.gz</c> happens to cover from files that it is
/// meant to keep private. Pure: no I/O, no clock.</summary>
internal static class ExclusionRules
{
    /// <param name="current">The file that the path names now; default if there is none.</param>
    /// <param name="proven">The rotated files that are known by their inode or content.</param>
    /// <param name="isExcludedBySuffix">Whether the exclusion covers the file only because it is compressed.</param>
    public static ExclusionEvidence Weigh(
        Sibling file, in FileFacts current, in FollowedFile followed, IEnumerable<Sibling> proven,
        bool isExcludedBySuffix)
    {
        var isContemporary = IsContemporary(file, current, followed);
        var hasGenerationName = file.ExtendsName || proven.Any(other => HaveSameScheme(file, other));
        var isDatedArchive = isExcludedBySuffix && file.Kinship == Kinship.Rotated && file.AddsDate;
        if (hasGenerationName || !isDatedArchive) return new ExclusionEvidence(hasGenerationName, isContemporary);

        var isSeparate = isContemporary || GetCreation(file.Facts) <= followed.QuietUntil;
        return new ExclusionEvidence(HasGenerationName: !isSeparate, IsContemporary: isSeparate);
    }

    private static long GetCreation(in FileFacts file) => file.Born == 0 ? file.Modified : file.Born;

    private static bool HaveSameScheme(Sibling file, Sibling other) =>
        file.Kinship == other.Kinship && RotatedNames.GetScheme(file.Path) == RotatedNames.GetScheme(other.Path);

    private static bool IsContemporary(Sibling file, in FileFacts current, in FollowedFile followed)
    {
        var facts = file.Facts;
        var created = GetCreation(facts);
        if (created < followed.SeenUntil) return true;
        // The file was created after the current log, and does not look like a copy of it. It is therefore a separate
        // log that exists beside the current one.
        if (!file.IsCompressed && current.Born != 0 && facts.Born > current.Born
            && !IdentityRules.IsWrittenAsCopy(facts, current)) return true;

        var rotated = followed.File.Facts;
        if (rotated == default) return false;
        if (rotated.Identity == current.Identity) return true;

        // The followed file is compressed, which may have happened long after its rotation. Later rotated files that
        // existed by then have the same naming scheme, so only a file with another scheme counts.
        if (followed.File is { IsCompressed: true, Path: not null })
            return !HaveSameScheme(followed.File, file) && Math.Min(created, facts.Modified) < rotated.Born;

        // The followed file's ctime tells when it was renamed by the rotation. That does not hold if it was deleted or
        // copied by rsync, which set the ctime much later.
        if (rotated.Links == 0 || rotated.Born > rotated.Modified) return false;
        return created < rotated.Changed && !MayHaveChangedAgain(followed.File, file, current);
    }

    /// <summary>Whether a rotated file's ctime may have been updated again after its rotation and after its successor
    /// was created. The ctime then does not tell when the rotation happened.</summary>
    private static bool MayHaveChangedAgain(Sibling rotated, Sibling successor, in FileFacts current)
    {
        // With numbered names, each rotation renames app.log.1 to app.log.2, which updates its ctime, and then renames
        // the successor to app.log.1. Files with dated names are not renamed again.
        var isNumbered = rotated.Path is not null && !rotated.AddsDate && HaveSameScheme(rotated, successor);
        if (isNumbered && HasLowerNumber(successor, rotated)) return true;
        var facts = successor.Facts;
        if (facts.Changed < rotated.Facts.Changed) return false;
        if (facts.Changed > facts.Modified) return true; // both files were renamed or changed owner

        // The ctime may also come from a write, because an application keeps writing to the rotated file until it
        // reopens its log.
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
