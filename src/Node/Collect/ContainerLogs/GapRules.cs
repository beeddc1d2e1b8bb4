namespace Weir.Node.Collect.ContainerLogs;

internal enum GapCause : byte
{
    /// <summary>The server may have left out lines, and that cannot be checked.</summary>
    Unverified,

    /// <summary>The log no longer has the last line that was read.</summary>
    PositionGone,

    Damaged,

    /// <summary>The container, or the log of the run that was being read, is gone.</summary>
    Removed,

    /// <summary>The log of a whole run is gone, and was never opened.</summary>
    RunSkipped,
}

internal enum GapVerdict : byte
{
    Nothing,
    Note,
    Loss,
}

/// <summary>A time range of a log in which lines may be missing, with the evidence. Times are Unix nanoseconds.
/// </summary>
/// <param name="From">The timestamp of the last line that was read.</param>
/// <param name="To">The timestamp of the next line that the log still has, or the time at which the log was found
/// missing.</param>
internal sealed record LogGap(long From, long To, GapCause Cause)
{
    /// <summary>Whether a line in the range is known to exist: a check saw it in the log, or it was read but stayed in
    /// a stage.</summary>
    public bool HasKnownLine { get; init; }

    /// <summary>Whether the server ended the last response normally, and the container has not started again.</summary>
    public bool WasReadToEnd { get; init; }

    /// <summary>Whether the log may have been cleared on purpose: it was truncated or found empty, or it has no size
    /// limit.</summary>
    public bool MayBeCleared { get; init; }

    /// <summary>Another node may have read the range.</summary>
    public bool WasHandedOver { get; init; }

    /// <summary>The length of a pause that is normal for this container, in nanoseconds.</summary>
    public long UsualPause { get; init; }
}

/// <summary>Decides whether the log of a container or pod lost lines. A gap counts as a loss if there is evidence that
/// it had unread lines. If that is merely possible, the gap is reported as a note.</summary>
internal static class GapRules
{
    public static GapVerdict Decide(LogGap gap) => gap.Cause switch
    {
        GapCause.Damaged => GapVerdict.Loss,
        GapCause.Unverified => GapVerdict.Note, // only a note, because the lines in this range may still arrive
        _ when gap.HasKnownLine => GapVerdict.Loss,
        GapCause.Removed => gap.WasReadToEnd ? GapVerdict.Nothing : GapVerdict.Note,
        _ when gap.WasHandedOver => GapVerdict.Note,
        GapCause.RunSkipped => GapVerdict.Loss,
        _ when gap.WasReadToEnd || gap.MayBeCleared => GapVerdict.Note,
        _ => gap.To - gap.From > gap.UsualPause ? GapVerdict.Loss : GapVerdict.Note,
    };
}
