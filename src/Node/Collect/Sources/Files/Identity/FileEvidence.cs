using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files.Identity;

/// <summary>The result of comparing a file's bytes with those that were read.</summary>
internal enum ContentMatch : byte
{
    NotCompared,

    /// <summary>Permission is denied, or the compression format is not supported.</summary>
    Unreadable,
    Different,
    Shredded,

    /// <summary>The file contains only a prefix of the known content.</summary>
    Prefix,

    /// <summary>The file has the same bytes up to the stored position, and possibly more after it.</summary>
    Complete,

    /// <summary>The bytes match as for <see cref="Complete"/>, but the file has replaced the original at its path, and
    /// nothing shows that it is a copy. A job may have written the same lines again.</summary>
    Repeated,
}

/// <summary>The times that separate a path's unseen rotated files from those that were read or are too old.</summary>
/// <remarks>All are file system times, in nanoseconds since the epoch.</remarks>
/// <param name="Since">A rotated file can be unread only if it was created and written at or after this time. 0 if the
/// path has no history.</param>
/// <param name="LastRead">The last write to the newest file that lines were read from.</param>
/// <param name="CompressedAfter">A compressed file can be unread only if it was compressed after this time.</param>
/// <param name="IsClockSetBack">Whether the clock seems to have been set back, because a known file was rotated before
/// <paramref name="Since"/>.</param>
internal readonly record struct PathHistory(
    long Since, long LastRead = 0, long CompressedAfter = 0, bool IsClockSetBack = false);

/// <summary>Everything that <see cref="IdentityRules"/> knows about a file.</summary>
/// <param name="Current">The file that the path names now; default if there is none.</param>
internal readonly record struct FileEvidence(Sibling File, FileFacts Current)
{
    /// <summary>The position whose file is being looked for. Null in a search for unseen files.</summary>
    public FilePlace? Sought { get; init; }

    public PathHistory History { get; init; }

    public ContentMatch Content { get; init; }

    /// <summary>Whether the file's inode has held content of the tailed path before.</summary>
    public bool IsKnownInode { get; init; }

    /// <summary>Whether a file that is known to have been rotated from this path, or its archive, has a name of the
    /// same <see cref="Kinship"/> as this file.</summary>
    public bool IsKnownScheme { get; init; }

    /// <summary>Whether the component also reads the file as a target of its own.</summary>
    public bool IsOtherTarget { get; init; }

    /// <summary>The evidence on whether an excluded file is a rotated file of the log. Null unless the configuration
    /// excludes the file.</summary>
    public ExclusionEvidence? Exclusion { get; init; }
}
