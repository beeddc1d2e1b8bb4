namespace Weir.Protocol.Docker;

/// <summary>Who serves a log. They differ in where they put a timestamp into a line.</summary>
public enum LogServer : byte
{
    /// <summary>After each 16 KiB, and before the first line of a run that follows last words without a line
    /// break.</summary>
    Docker,

    /// <summary>Wherever a read of the container's output ended: after at most 8 KiB, each piece with its own
    /// time.</summary>
    Podman,

    /// <summary>Nowhere: only the start of a line has one, and a connection has one run.</summary>
    Kubelet,
}

/// <summary>What is known about a log, to tell its timestamps from times in its text, and the next piece of a line from
/// the first line of the next run. Times are Unix nanoseconds on the server's clock.</summary>
/// <param name="Started">When the latest run of the container began.</param>
/// <param name="Finished">When the run ended that was read to its end; 0: none was.</param>
/// <param name="Now">No timestamp is later. It is set anew whenever bytes have come.</param>
public readonly record struct LogOrigin(
    LogServer Server, long Started = long.MaxValue, long Finished = 0, long Now = long.MaxValue)
{
    // The last output of a run may be stamped just after its end. No container starts again within 50 ms.
    private const long RunGap = 50_000_000;

    /// <summary>Whether a later message may follow in the line that began then. Docker's latest run has none.</summary>
    internal bool MayBeCut(long begun) => Server == LogServer.Podman || (Server == LogServer.Docker && begun < Started);

    /// <returns>The time after which such a message is stamped.</returns>
    internal long GetCutAfter(long begun) => Server == LogServer.Docker ? Math.Max(begun, Finished) : begun;

    /// <summary>Whether a message goes on with the unfinished line that began then, whatever its length.</summary>
    internal bool Continues(long begun, long message) =>
        Server == LogServer.Podman && !Parts(Started, begun, message) && !Parts(Finished + RunGap, begun, message);

    private static bool Parts(long border, long before, long after) => before < border && border <= after;
}
