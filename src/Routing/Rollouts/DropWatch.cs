namespace Weir.Routing.Rollouts;

/// <summary>Detects a revision that drops every line. Used when the host had no sample lines to check the revision
/// with, and ends when the first line is spooled.</summary>
/// <param name="start">The counters when the revision was loaded.</param>
internal sealed class DropWatch(HostTraffic start)
{
    public static readonly TimeSpan ReviewEvery = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan DroppingMax = TimeSpan.FromMinutes(10);

    private DateTimeOffset? _firstDrop;

    /// <summary>The time of the first drop, once all lines have been dropped for ten minutes; otherwise null.</summary>
    public DateTimeOffset? DroppingSince { get; private set; }

    public bool IsOver { get; private set; }

    public void Review(HostTraffic traffic, DateTimeOffset now)
    {
        IsOver = traffic.SpooledLines > start.SpooledLines;
        if (traffic.DroppedLines > start.DroppedLines) _firstDrop ??= now;
        DroppingSince = !IsOver && now - _firstDrop >= DroppingMax ? _firstDrop : null;
    }
}
