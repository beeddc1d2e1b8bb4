namespace Weir.Routing.Fleet;

/// <summary>Watches a revision that its host had no lines to plan with, until the first line passes it.</summary>
/// <param name="start">The counters when the revision was loaded.</param>
internal sealed class DropWatch(HostTraffic start)
{
    public static readonly TimeSpan ReviewEvery = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan DroppingMax = TimeSpan.FromMinutes(10);

    private DateTimeOffset? _firstDrop;

    /// <summary>Null until everything has been dropped for ten minutes.</summary>
    public DateTimeOffset? DroppingSince { get; private set; }

    public bool IsOver { get; private set; }

    public void Review(HostTraffic traffic, DateTimeOffset now)
    {
        IsOver = traffic.SpooledLines > start.SpooledLines;
        if (traffic.DroppedLines > start.DroppedLines) _firstDrop ??= now;
        DroppingSince = !IsOver && now - _firstDrop >= DroppingMax ? _firstDrop : null;
    }
}
