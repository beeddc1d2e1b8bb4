namespace Weir.Routing.Foundation.Loops;

/// <summary>A deadline on the monotonic clock, which changes of the system clock do not affect.</summary>
public readonly struct Deadline(TimeProvider time, TimeSpan after)
{
    private readonly long _since = time.GetTimestamp();

    /// <summary>The time remaining; zero or negative once the deadline has passed.</summary>
    public TimeSpan Left => after - time.GetElapsedTime(_since);
}
