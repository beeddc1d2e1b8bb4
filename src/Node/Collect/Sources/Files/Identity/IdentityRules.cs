using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Time;

namespace Weir.Node.Collect.Sources.Files.Identity;

/// <summary>How a file relates to a tailed path.</summary>
internal enum FileVerdict : byte
{
    /// <summary>Another log, or a rotated file that is too old. It is not read.</summary>
    Unrelated,

    /// <summary>The name and times are not conclusive. The caller must compare the content, and decide again.</summary>
    NeedsContent,

    /// <summary>The file that the stored position refers to, possibly renamed. Reading resumes in it.</summary>
    Same,

    /// <summary>The file that the stored position refers to, but truncated to before that position.</summary>
    CutShort,

    /// <summary>The inode that the stored position refers to, but with different content.</summary>
    Rewritten,

    /// <summary>A plain or compressed copy of the file that the stored position refers to. Reading resumes in
    /// it.</summary>
    Copy,

    /// <summary>A new file at the path that starts with the same lines as were already read. It is read from its
    /// start.</summary>
    Repeated,

    /// <summary>All of its lines are read from another file or by another target.</summary>
    Duplicate,

    /// <summary>The file was written and rotated before Weir saw it. It is read from its start.</summary>
    Unseen,

    /// <summary>It may have unread lines of the path, or be another log. It is reported and not read.</summary>
    Doubtful,

    /// <summary>The file may have unread lines of the path, but the configuration excludes it, and there is too little
    /// evidence that it is a rotated file. It is reported, and is not read.</summary>
    Excluded,

    /// <summary>It probably has unread lines of the path, and cannot be read.</summary>
    Unreadable,
}

/// <summary>Decides the identity of a file from its inode, name, times and content. Pure: no I/O, no clock.</summary>
/// <seealso href="docs/decisions/0012-file-rotation.md"/>
internal static class IdentityRules
{
    /// <summary>The tolerance for comparing modification times, because some tools preserve them only in whole
    /// seconds.</summary>
    public const long Rounding = UnixNanoseconds.PerSecond;

    // A file counts as a copy only if it was written in one go: within 2 s of its creation, plus 1 s for each MB.
    private const long CopyDurationMin = 2 * UnixNanoseconds.PerSecond;
    private const long CopyDurationPerByte = 1000;

    public static FileVerdict Decide(in FileEvidence evidence)
    {
        if (evidence.Sought is not { } sought) return DecideUnseen(evidence);
        if (!IsInodeOf(sought, evidence.File.Facts)) return DecideCopy(evidence, sought);
        return evidence.Content switch
        {
            ContentMatch.NotCompared => FileVerdict.NeedsContent,
            ContentMatch.Complete => FileVerdict.Same,
            ContentMatch.Prefix => FileVerdict.CutShort,
            ContentMatch.Unreadable => FileVerdict.Unreadable,
            _ => FileVerdict.Rewritten,
        };
    }

    private static FileVerdict DecideCopy(in FileEvidence evidence, in FilePlace sought)
    {
        var (file, current) = (evidence.File, evidence.Current);
        var isClockSetBack = current != default && current.Changed < sought.Modified;
        var isOlder = file.Facts.Modified <= sought.Modified - Rounding && !isClockSetBack;
        if (isOlder || sought.Head.Length == 0 || file.Facts.Size == 0) return FileVerdict.Unrelated;
        if (evidence.IsOtherTarget && file.Kinship == Kinship.None) return FileVerdict.Unrelated;
        return evidence.Content switch
        {
            ContentMatch.NotCompared => FileVerdict.NeedsContent,
            ContentMatch.Different => FileVerdict.Unrelated,
            ContentMatch.Repeated => FileVerdict.Repeated,
            ContentMatch.Complete when !IsCopy(evidence, sought) =>
                evidence.IsOtherTarget ? FileVerdict.Unrelated : FileVerdict.Doubtful,
            ContentMatch.Complete => evidence.IsOtherTarget ? FileVerdict.Duplicate : FileVerdict.Copy,
            _ when !IsNamedAsCopy(evidence) => FileVerdict.Unrelated,
            ContentMatch.Prefix => FileVerdict.Duplicate,
            // The archive cannot be compared. But compressors preserve the modification time, so an unchanged time
            // shows that nothing was written after the last read.
            _ when file.IsCompressed && IsSameTime(file.Facts.Modified, sought.Modified) => FileVerdict.Duplicate,
            _ => IsExcludedByName(evidence) ? FileVerdict.Unrelated : FileVerdict.Unreadable,
        };
    }

    /// <remarks>Equal bytes are not enough, because two logs of one program start with the same banner. A copy is
    /// created after the last line that was read, and is complete before the original is truncated.</remarks>
    private static bool IsCopy(in FileEvidence evidence, in FilePlace sought)
    {
        var (file, facts) = (evidence.File, evidence.File.Facts);
        if (evidence.IsKnownInode) return true;
        if (IsExcludedByName(evidence) && file.Kinship != Kinship.None)
        {
            var isOnTime = facts.Born == 0 || (facts.Born >= sought.Modified
                && (file.IsCompressed || IsWrittenAsCopy(facts, evidence.Current)));
            return isOnTime || (IsNamedAsCopy(evidence) && sought.Head.Length == FilePlace.HeadBytesMax);
        }

        if (IsNamedAsCopy(evidence)) return true;
        if (facts.Born <= sought.Modified) return false;
        if (file.Kinship != Kinship.None) return true;
        if (sought.Head.Length < FilePlace.MarkBytes) return false;
        return file.IsCompressed || (IsInodeOf(sought, evidence.Current) && IsWrittenAsCopy(facts, evidence.Current));
    }

    /// <summary>Whether a file was written in one go, and before the last change of the current file.</summary>
    public static bool IsWrittenAsCopy(in FileFacts file, in FileFacts current) => file.Modified <= current.Modified
        && file.Modified - file.Born <= CopyDurationMin + (file.Size * CopyDurationPerByte);

    /// <summary>Whether the file is excluded, and its name does not identify it as a rotated file.</summary>
    private static bool IsExcludedByName(in FileEvidence evidence) =>
        evidence.Exclusion is { HasGenerationName: false };

    private static FileVerdict DecideUnseen(in FileEvidence evidence)
    {
        var (file, isCertain) = (evidence.File, IsNamedAsRotated(evidence));
        if (file.Facts.Size == 0 || evidence.IsOtherTarget || !IsRecent(evidence)) return FileVerdict.Unrelated;
        if (!isCertain && (file.Kinship != Kinship.Backup || file.Facts.Modified > evidence.Current.Modified))
            return FileVerdict.Unrelated;
        var exclusion = evidence.IsKnownInode ? null : evidence.Exclusion;
        if (exclusion is { HasGenerationName: false, IsContemporary: true }) return FileVerdict.Unrelated;
        var isWithheld = exclusion is { HasGenerationName: false } or { IsContemporary: true };
        return evidence.Content switch
        {
            ContentMatch.NotCompared => FileVerdict.NeedsContent,
            ContentMatch.Different when isWithheld => FileVerdict.Excluded,
            ContentMatch.Different => isCertain ? FileVerdict.Unseen : FileVerdict.Doubtful,
            ContentMatch.Shredded => FileVerdict.Unrelated,
            ContentMatch.Unreadable when file.Facts.Modified > evidence.History.LastRead =>
                isWithheld ? FileVerdict.Excluded : FileVerdict.Unreadable,
            _ => FileVerdict.Duplicate,
        };
    }

    private static bool IsRecent(in FileEvidence evidence)
    {
        var (file, history) = (evidence.File.Facts, evidence.History);
        if (history.Since == 0) return false;
        if (evidence.File.IsCompressed)
        {
            // Skip an archive that predates the last read. logrotate preserves the log's modification time, so compare
            // that. The kubelet does not, so for its archives compare the time of compression.
            var isOld = file.Modified < file.Born
                ? file.Modified < history.LastRead && !IsSameTime(file.Modified, history.LastRead)
                : file.Modified <= history.CompressedAfter;
            if (isOld) return false;
        }

        if (history.IsClockSetBack && file.Modified > history.LastRead && file.Modified <= evidence.Current.Changed)
            return true;
        return file.Modified >= history.Since
            && (file.Born == 0 || file.Born >= history.Since || evidence.IsKnownInode);
    }

    private static bool IsNamedAsRotated(in FileEvidence evidence) => evidence.File.Kinship == Kinship.Rotated
        || (evidence.IsKnownScheme && evidence.File.Kinship is Kinship.Numbered or Kinship.Backup);

    private static bool IsNamedAsCopy(in FileEvidence evidence) =>
        evidence.File.Kinship >= Kinship.Backup || IsNamedAsRotated(evidence);

    private static bool IsInodeOf(in FilePlace place, in FileFacts file) =>
        file.Identity == place.Identity && file.Born == place.Born;

    /// <summary>Whether a modification time was preserved, to a microsecond or in whole seconds.</summary>
    public static bool IsSameTime(long preserved, long original) =>
        original - preserved is >= 0 and < 1000 || preserved == original - (original % Rounding);
}
