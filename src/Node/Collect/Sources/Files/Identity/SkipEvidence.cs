namespace Weir.Node.Collect.Sources.Files.Identity;

/// <summary>Why lines that equal those of an earlier file may be skipped.</summary>
internal enum SkipEvidence : byte
{
    /// <summary>There is no evidence. A job may have printed the same lines again, so the lines are read.</summary>
    None,

    /// <summary>The file is the earlier file with other device or inode numbers, as after a remount or a move to
    /// another disk.</summary>
    SameFile,

    /// <summary>Most lines have a date, and the newest date matches the earlier file's modification time.</summary>
    Dates,

    /// <summary>Many lines have ascending dates, which end within a day of the earlier file's last write. A report
    /// could quote such lines too, so the skip is shown to the operator as a note.</summary>
    AscendingDates,

    /// <summary>The file's modification time is before its creation time, so a tool has copied it. The original could
    /// still be a repeated report, so the skip is shown to the operator as a note.</summary>
    PreservedTime,
}
