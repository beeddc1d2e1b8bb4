namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>The timeouts and intervals of a file source. Only tests change them.</summary>
public sealed record FileTimings
{
    /// <summary>How often files are checked even though inotify watches them, in case an event is missed.</summary>
    public TimeSpan Recheck { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>A renamed file stays open until it has been idle for this long, because writers may reopen their log
    /// late.</summary>
    public TimeSpan RenamedQuiet { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>An unlinked file stays open for this long after the last write. It occupies disk space
    /// meanwhile.</summary>
    public TimeSpan UnlinkedQuiet { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The idle time after which a replaced file's last line is sent without a line feed. After the same time,
    /// a compressed file is closed, or counts as damaged.</summary>
    public TimeSpan PartialQuiet { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>A last line without a line feed is sent this long after its writer has closed the file. A script that
    /// opens its log for each write can finish the line until then.</summary>
    public TimeSpan ClosedQuiet { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>A hint is shown when an incomplete line has waited this long for its line feed.</summary>
    public TimeSpan LineEndPatience { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long an encoding hint is shown after the last invalid byte.</summary>
    public TimeSpan EncodingHint { get; init; } = TimeSpan.FromHours(1);

    /// <summary>How long a file must be gone before it is reported as missing, and how long a glob that has matched
    /// files may match none. Until then, a rotation may recreate the file, or discovery may remove its
    /// target.</summary>
    public TimeSpan MissingPatience { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>How long a tail waits for a rotated file that it cannot read, before it continues without that file.
    /// This applies after I/O errors, and at startup also if permission is denied.</summary>
    public TimeSpan UnreadablePatience { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>A copy is read as a log of its own if its original is not truncated within this time.</summary>
    internal TimeSpan TruncationPatience { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>A mounted file that the host has rotated is reported when it has not grown for this long.</summary>
    internal TimeSpan MountQuiet { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long the hint that lines may be missing is shown.</summary>
    public TimeSpan DoubtHint { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Stages that hold lines are asked to release them this often while nothing is read.</summary>
    public TimeSpan Release { get; init; } = TimeSpan.FromMilliseconds(500);
}
