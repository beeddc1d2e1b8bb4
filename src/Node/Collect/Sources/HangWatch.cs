using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources;

/// <summary>Detects system calls that do not return, as on a dead network mount. One loop makes the calls, and any
/// thread can check them.</summary>
internal sealed class HangWatch(TimeProvider time)
{
    private static readonly TimeSpan AccessTimeMax = TimeSpan.FromMinutes(1);

    private long _since; // when the running system call began; 0 between calls

    public void SetAccessing(bool isAccessing) => Volatile.Write(ref _since, isAccessing ? time.GetTimestamp() : 0);

    public T Watch<T>(Func<T> access)
    {
        SetAccessing(true);
        try
        {
            return access();
        }
        finally
        {
            SetAccessing(false);
        }
    }

    public IReadOnlyList<Fault> FindFaults(string path = "") =>
        Volatile.Read(ref _since) is not 0 and var since && time.GetElapsedTime(since) >= AccessTimeMax
            ? [FileFaults.Unresponsive.Create(path)] : [];
}
