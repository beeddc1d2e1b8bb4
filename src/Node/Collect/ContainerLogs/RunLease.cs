using Weir.Protocol.Time;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>Tracks how long Podman's log stream can be trusted. From 250 ms after a container's exit, the stream drops
/// lines at random. So the lines of a backlog are accepted only if the container was still running shortly before they
/// arrived.</summary>
/// <param name="isResumed">Whether the read resumes at a position. The server then searches the log first, which can
/// take longer than 250 ms.</param>
internal sealed class RunLease(bool isResumed)
{
    /// <summary>The lease is enforced once this many lines have arrived within a second. A smaller number of lines is
    /// not at risk, because Podman sends them all in about a millisecond.</summary>
    private const int BacklogLinesMin = 100;

    private const long Duration = UnixNanoseconds.PerSecond / 4;

    private int _lines = isResumed ? BacklogLinesMin : 0;
    private long _countedSince;
    private long _expiresAt;

    /// <returns>False if the lease has to be renewed before this line.</returns>
    public bool TryAdmitLine(long readAt)
    {
        if (_lines >= BacklogLinesMin) return readAt <= _expiresAt;
        if (readAt - _countedSince > UnixNanoseconds.PerSecond)
        {
            _lines = 0;
            _countedSince = readAt;
        }

        _lines++;
        return true;
    }

    /// <param name="runningAt">A time at or after which the container was known to be running.</param>
    public void Renew(long runningAt)
    {
        _lines = 0;
        _countedSince = runningAt;
        _expiresAt = runningAt + Duration;
    }
}
