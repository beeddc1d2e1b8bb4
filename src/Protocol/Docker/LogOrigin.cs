namespace Weir.Protocol.Docker;

/// <summary>The kind of server that sends a container's log. Servers differ in where they insert timestamps into a
/// line.</summary>
public enum LogServer : byte
{
    /// <summary>Inserts a timestamp after each 16 KiB, and before the first line of a run if the previous run ended
    /// without a line break.</summary>
    Docker,

    /// <summary>Inserts a timestamp wherever a read of the container's output ended, after at most 8 KiB. Each piece
    /// has its own time.</summary>
    Podman,

    /// <summary>Inserts no timestamps into a line. Only the start of a line has one, and a connection covers one
    /// run.</summary>
    Kubelet,
}

/// <summary>Describes the server and the container's runs for the parser of a log. The parser needs this to tell a
/// timestamp that the server inserted from one that the container printed, and to tell the next piece of a line from
/// the first line of the next run. Times are Unix nanoseconds on the server's clock.</summary>
/// <param name="Started">When the latest run of the container began.</param>
/// <param name="Finished">The end of the last run that was read completely, or 0 if there is no such run.</param>
/// <param name="Now">An upper bound for timestamps. It is updated whenever bytes arrive.</param>
public readonly record struct LogOrigin(
    LogServer Server, long Started = long.MaxValue, long Finished = 0, long Now = long.MaxValue)
{
    // 50 ms in nanoseconds. Output up to this long after a container's exit still belongs to the ended run, because it
    // may be timestamped late and no container restarts that fast.
    private const long RunGap = 50_000_000;

    /// <summary>Whether the server may have inserted a later timestamp into the line that began at
    /// <paramref name="begun"/>. Podman can do so in any line. Docker does so only after the unterminated last line of
    /// a run, so never in the container's latest run.</summary>
    internal bool MayBeCut(long begun) => Server == LogServer.Podman || (Server == LogServer.Docker && begun < Started);

    /// <returns>A lower bound for timestamps that the server may have inserted into the line that began at
    /// <paramref name="begun"/>. Timestamps up to this time are part of the line's text.</returns>
    internal long GetCutAfter(long begun) => Server == LogServer.Docker ? Math.Max(begun, Finished) : begun;

    /// <summary>Whether Podman's message with the timestamp <paramref name="message"/> continues the unfinished line
    /// that began at <paramref name="begun"/>. It does unless a run of the container started or ended between the two
    /// times. Always false for other servers.</summary>
    internal bool Continues(long begun, long message) =>
        Server == LogServer.Podman && !Parts(Started, begun, message) && !Parts(Finished + RunGap, begun, message);

    private static bool Parts(long border, long before, long after) => before < border && border <= after;
}
