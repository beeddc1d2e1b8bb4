using Weir.Protocol.Time;

namespace Weir.Node.ContainerLogs;

/// <summary>How long Podman's follower can be trusted. From 250 ms after its container's exit, it drops lines at
/// random. So the lines of a backlog count only if the container still ran shortly before they arrived.</summary>
/// <param name="isResumed">Whether the read resumes at a position. The server then searches the log first, which can
/// take longer than 250 ms.</param>
internal sealed class RunLease(bool isResumed)
{
    /// <summary>The lines per second from which the lease is checked. Fewer keep the follower busy for only about a
    /// millisecond.</summary>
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
