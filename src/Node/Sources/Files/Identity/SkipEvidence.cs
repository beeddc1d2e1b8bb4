namespace Weir.Node.Sources.Files.Identity;

/// <summary>Why lines that equal those of an earlier file may be skipped.</summary>
internal enum SkipEvidence : byte
{
    /// <summary>A job may have printed them again, so they are read.</summary>
    None,

    /// <summary>The file is the earlier file with other device or inode numbers, as after a remount or a move to
    /// another disk.</summary>
    SameFile,

    /// <summary>Most lines have a date, and the newest is that of the last write.</summary>
    Dates,

    /// <summary>Many lines have ascending dates, which end within a day of the last write. A report may quote such
    /// lines, which is why a note names the skip.</summary>
    AscendingDates,

    /// <summary>The file was modified before it was created, so a tool has copied it. The original may still be a
    /// repeated report, so this gets the note too.</summary>
    PreservedTime,
}
