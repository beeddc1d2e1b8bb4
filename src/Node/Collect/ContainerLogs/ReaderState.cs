namespace Weir.Node.Collect.ContainerLogs;

internal enum ReaderState : byte
{
    /// <summary>There is no connection, and the last one worked.</summary>
    Ended,

    /// <summary>The server sends the lines that the log already had when it was opened. In this phase, it skips no
    /// rotated file.</summary>
    CatchingUp,

    /// <summary>The server sends lines as they are written. It may skip files, or fall silent.</summary>
    Following,

    /// <summary>The log was truncated, so its lines can only be fetched by requests without <c>follow</c>.</summary>
    Polling,

    /// <summary>The last connection brought only an error. This one has yet to prove that it works.</summary>
    Failing,

    /// <summary>A connection stayed silent although the log had new lines, and none has delivered since.</summary>
    Stalled,
}

/// <summary>What the reader does next with an open connection.</summary>
internal enum ReaderStep : byte
{
    /// <summary>Sends the lines that have arrived, or waits for more.</summary>
    Read,

    /// <summary>Checks with a request without <c>follow</c> whether the log has unread lines.</summary>
    Check,

    /// <summary>Opens another connection, and switches to it if it starts early enough.</summary>
    Replace,

    /// <summary>Closes the connection as broken.</summary>
    Abandon,

    /// <summary>Looks for damage, and changes to a connection that begins after it.</summary>
    SearchDamage,

    /// <summary>Checks that the container is still running, to renew the <see cref="RunLease"/>.</summary>
    RenewLease,

    /// <summary>Reports a gap, because the log no longer has the last line that was read.</summary>
    PassGap,

    /// <summary>Closes the connection, because the clock was set back. The next request is for the whole log.</summary>
    Rewind,

    /// <summary>Closes the connection because the caller did not accept a gap. The lines after the gap are not
    /// delivered, and the read position stays before them.</summary>
    Retreat,

    /// <summary>Closes the connection, which the server has ended.</summary>
    Close,
}

/// <summary>Why the next line must not be delivered yet.</summary>
internal enum LineDoubt : byte
{
    None,

    /// <summary>The connection does not begin with lines that were read before.</summary>
    PositionGone,

    JumpInBurst,

    JumpWhileBlocked,

    /// <summary>The stream of a truncated log has resumed after a rotation. The server has skipped the rest of the
    /// truncated file.</summary>
    FollowerWoke,

    /// <summary>The <see cref="RunLease"/> has expired.</summary>
    MayHaveExited,

    /// <summary>The response lacks the line with which the log ended before the request.</summary>
    EndMissing,

    /// <summary>The server may have left out the rest of a rotated file.</summary>
    MayBeDamaged,
}

/// <summary>The outcome of <see cref="ReaderStep.Check"/>.</summary>
internal enum LogCheck : byte
{
    Quiet,

    HasUnread,

    /// <summary>The log was truncated and has no unread lines: the request for the last line hung, and the lines that
    /// were read are gone.</summary>
    TruncatedAndQuiet,

    TruncatedWithUnread,

    /// <summary>The log seems truncated and the clock was set back, so only a new connection can show which lines are
    /// unread.</summary>
    TruncatedUnverified,

    Failed,

    TimedOut,
}

/// <summary>The result of one read of a container's log.</summary>
internal enum LogReadOutcome : byte
{
    /// <summary>The log may have more lines: the read returned new ones, or it closed the connection early because of a
    /// gap or a clock that was set back.</summary>
    More,

    Nothing,

    /// <summary>There was no log: the container is gone.</summary>
    Gone,

    /// <summary>The read returned no new lines, and the response had an error in its body.</summary>
    Failed,
}
