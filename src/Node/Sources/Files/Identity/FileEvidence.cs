using Weir.Node.Platform.Linux;
using Weir.Node.Sources.Files.Reading;

namespace Weir.Node.Sources.Files.Identity;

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

    /// <summary>The file has everything up to the sought position, and possibly more.</summary>
    Complete,

    /// <summary>Like <see cref="Complete"/>, but the file has replaced the sought file, and nothing shows that it is a
    /// copy.</summary>
    Repeated,
}

/// <summary>The times that separate a path's unseen rotated files from those that were read or are too old.</summary>
/// <remarks>All are file system times, in nanoseconds since the epoch.</remarks>
/// <param name="Since">Unseen files were created and written at or after this time. 0: the path has no history.</param>
/// <param name="LastRead">The last write to the newest file that lines were read from.</param>
/// <param name="CompressedAfter">Unseen files were compressed after this time.</param>
/// <param name="IsClockSetBack">A known file was rotated before <paramref name="Since"/>.</param>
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

    /// <summary>Its inode has held content of this path before.</summary>
    public bool IsKnownInode { get; init; }

    /// <summary>A known inode, or its archive, has a name of the same <see cref="Kinship"/>.</summary>
    public bool IsKnownScheme { get; init; }

    /// <summary>The component reads it as another target.</summary>
    public bool IsOtherTarget { get; init; }

    /// <summary>Null unless the configuration excludes it.</summary>
    public ExclusionEvidence? Exclusion { get; init; }
}
