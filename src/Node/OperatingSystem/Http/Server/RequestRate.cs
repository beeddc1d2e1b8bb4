namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>A token bucket that allows a number of requests per second, with a burst, and rejects the rest.
/// Thread-safe.</summary>
internal sealed class RequestRate(double perSecond, int burst, TimeProvider time)
{
    private readonly Lock _gate = new();
    private double _left = burst;
    private long _filledAt = time.GetTimestamp();

    public bool TryTake()
    {
        lock (_gate)
        {
            _left = Math.Min(burst, _left + time.GetElapsedTime(_filledAt).TotalSeconds * perSecond);
            _filledAt = time.GetTimestamp();
            if (_left < 1) return false;
            _left--;
            return true;
        }
    }
}
