namespace Weir.Node.Collect.Sources.Files.Identity;

/// <summary>Why reading cannot continue in a file.</summary>
internal enum FileFate : byte
{
    /// <summary>It was emptied or overwritten in place.</summary>
    Truncated,

    /// <summary>The file is gone, and its path is still a target.</summary>
    Replaced,

    /// <summary>The file is gone, and no other file is known to have replaced it.</summary>
    Removed,

    /// <summary>The file is gone together with its file system, which may be mounted again.</summary>
    Unmounted,

    /// <summary>It cannot be opened or decompressed.</summary>
    Unreadable,
}

/// <summary>The result of searching for the unread lines of a file that vanished or was truncated.</summary>
internal enum FileRest : byte
{
    None,

    /// <summary>A copy was found that ends before the read position. This happens when copytruncate rotates a busy
    /// file.</summary>
    ShortCopy,

    /// <summary>The next file at the path starts with all the bytes that were read. If that file is a copy, it also has
    /// the unread lines.</summary>
    Repeated,

    /// <summary>The file or its archive is unreadable, but its time shows no write since the last read.</summary>
    Unchanged,

    /// <summary>The unread lines are in another file of this path, or another target reads them.</summary>
    Found,
}

/// <summary>How likely it is that lines are missing. A gap is reported as a note, and a doubt as a warning. A loss is
/// also counted in the ledger.</summary>
internal enum LossVerdict : byte { None, Gap, Doubt, Loss }

/// <summary>The facts from which <see cref="LossRules"/> decides whether a vanished or truncated file lost
/// lines.</summary>
/// <param name="HadUnread">The file had a backlog, or is known to have lines that cannot be read.</param>
/// <param name="HasGrown">The file was seen to grow in the short pause between two reads.</param>
/// <param name="WasBusy">The file was written to just before it vanished or was truncated.</param>
/// <param name="WasStopped">The file vanished or was truncated while Weir was not running.</param>
/// <param name="HasBegunSuccessor">Weir had moved on to the next file, so it had reached the end of this one.</param>
/// <param name="HasNewerRotation">An unknown rotated file of its path was written after the last read.</param>
/// <param name="IsOfWeir">The file is the log of one of Weir's own pods.</param>
internal readonly record struct LossEvidence(
    FileFate Fate, FileRest Rest = FileRest.None, bool HadUnread = false, bool HasGrown = false, bool WasBusy = false,
    bool WasStopped = false, bool HasBegunSuccessor = false, bool HasNewerRotation = false, bool IsOfWeir = false);

/// <summary>Decides whether lines of a file are lost. Pure: no I/O, no clock.</summary>
/// <seealso href="docs/reference/files.md"/>
internal static class LossRules
{
    public static LossVerdict Decide(in LossEvidence file)
    {
        if (file.Rest == FileRest.Found) return LossVerdict.None;
        if (file.HadUnread) return file.Fate == FileFate.Unmounted ? LossVerdict.Gap : LossVerdict.Loss;
        if (file.Rest == FileRest.Unchanged || file.HasBegunSuccessor) return LossVerdict.None;
        if (!file.HasGrown && !file.WasBusy && !file.WasStopped) return LossVerdict.None;
        // copytruncate drops the lines between the copy and the truncation by design.
        if (file.Rest == FileRest.ShortCopy) return LossVerdict.Gap;
        if (file.HasGrown || file.HasNewerRotation) return LossVerdict.Loss;
        if (file.Rest == FileRest.Repeated) return LossVerdict.Gap;
        return file.Fate switch
        {
            // A log that was replaced was still in use, so lines are probably lost. A log that disappeared along with
            // its target may have ended long ago, and is only a gap.
            FileFate.Replaced => LossVerdict.Loss,
            FileFate.Truncated when file.WasStopped => LossVerdict.Doubt,
            // Report nothing for the logs of Weir's own pods, because every rollout deletes them while the agent is
            // stopped.
            FileFate.Removed when file.IsOfWeir => LossVerdict.None,
            _ => LossVerdict.Gap,
        };
    }
}
