namespace Weir.Node.Sources.Files.Tailing;

/// <summary>How patient a file source is; only tests choose other times.</summary>
public sealed record FileTimings
{
    /// <summary>Names and sizes of watched files are looked at this often all the same: a notice may be
    /// missed.</summary>
    public TimeSpan Recheck { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>A renamed file stays open until nothing was written to it for so long: writers reopen late.</summary>
    public TimeSpan RenamedQuiet { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>An unlinked file stays open for so long after the last write; it takes disk space meanwhile.</summary>
    public TimeSpan UnlinkedQuiet { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>A last line without a line feed is sent when its file was replaced and not written for so long. A
    /// compressed file is closed then, or counts as damaged.</summary>
    public TimeSpan PartialQuiet { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Bytes that have waited so long for a line feed get a hint.</summary>
    public TimeSpan LineEndPatience { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The hint that a file is no UTF-8 stays so long after the last such byte.</summary>
    public TimeSpan EncodingHint { get; init; } = TimeSpan.FromHours(1);

    /// <summary>A file that disappears is reported as missing after this long, and so is the last match of a glob.
    /// Until then, a rotation may recreate it or discovery may remove its target.</summary>
    public TimeSpan MissingPatience { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>A path waits this long for a rotated file that has I/O errors, or is denied at a start.</summary>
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
