namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of a node's spool and its disk.</summary>
internal static class SpoolFaults
{
    private const string TakesNothing = "WeirSpoolTakesNothing";

    private const string Reduced = "[[{is_reduced:if}, which is less than --spool.max-bytes because the disk has "
        + "little free space]]";

    private const string MakeRoom = "fix the stalled endpoints (`weir lanes`), or [[{is_reduced:if}free space on the "
        + "disk]][[{is_whole:if}raise --spool.max-bytes]]" + RestartLoses;

    private const string RestartLoses =
        "[[; a restart now loses the unread lines of {deleted_files:deleted file} that Weir still has open]]";

    public static readonly FaultKind DiskFailed = new("spool.disk_failed", FaultLevel.Error)
    {
        Meaning = "Writes to the spool fail with an I/O error.",
        Cause = "its disk failed ({error}): sources are blocked while Weir retries",
        Remedy = "check the disk (kernel log)",
        Runbook = TakesNothing,
    };

    public static readonly FaultKind CommitterCrashed = new("spool.committer_crashed", FaultLevel.Error)
    {
        Meaning = "The loop that writes to the spool ended with an unexpected error, and has not committed since.",
        Cause = "its committer crashed: sources are blocked while Weir retries",
        Remedy = "report it with a `weir support` bundle, then restart the node",
        Runbook = TakesNothing,
    };

    public static readonly FaultKind Unreadable = new("spool.unreadable", FaultLevel.Error)
    {
        Meaning = "A lane cannot read its backlog from the disk.",
        Cause = "the spool cannot be read: {error}",
        Remedy = "check the disk (kernel log)",
        Runbook = TakesNothing,
    };

    public static readonly FaultKind DiskFull = new("spool.disk_full", FaultLevel.Error)
    {
        Meaning = "The file system of the spool has no free space.",
        Cause = "its disk is full, {free:bytes} are free: sources are blocked",
        Remedy = "free space on the disk; Weir then reads on where it stopped, but UDP syslog, scrapes and logs that "
            + "are rotated away in the meantime are lost",
        Runbook = TakesNothing,
    };

    public static readonly FaultKind Full = new("spool.full", FaultLevel.Error)
    {
        Meaning = "The spool has reached its size limit.",
        Cause = "its budget is used up, {bytes:bytes} of {limit:bytes}" + Reduced + ": sources are blocked",
        Remedy = MakeRoom,
        Runbook = TakesNothing,
    };

    public static readonly FaultKind AtReserve = new("spool.at_reserve", FaultLevel.Error)
    {
        Meaning = "The spool is almost full. Sources of stalled lanes are blocked, and the others continue.",
        Cause = "its budget is used up ({limit:bytes}" + Reduced + "), except for the reserve for healthy lanes"
            + "[[{has_share:if} and the share of UDP listeners and scrapes]]",
        Remedy = MakeRoom,
        Runbook = TakesNothing,
    };

    public static readonly FaultKind NearlyFull = new("spool.nearly_full", FaultLevel.Warning)
    {
        Meaning = "The spool uses more than 80% of its size limit.",
        Cause = "{bytes:bytes} of {limit:bytes} used, and a full spool blocks the sources",
        Remedy = "find the stalled endpoints with `weir lanes`, or raise --spool.max-bytes" + RestartLoses,
        Runbook = "WeirSpoolFills",
    };

    public static readonly FaultKind Stranded = new("spool.stranded_lines", FaultLevel.Error)
    {
        Meaning = "Acknowledged lines that `stage.multiline`, `stage.cri` or `stage.detect` held have no pipeline to "
            + "continue in.",
        Cause = "{count:line} of {subject} cannot leave the spool: {held_by}, which held them, is no longer "
            + "configured, and their source has no pipeline",
        Remedy = "add {held_by}, or {subject} with a forward_to, to the configuration again, then `weir reload`",
        PromtailRemedy = "restore the job of {subject} with its former job_name and stages, then `weir reload`",
    };
}
