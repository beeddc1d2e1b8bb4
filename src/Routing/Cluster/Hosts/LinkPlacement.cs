namespace Weir.Routing.Cluster.Hosts;

/// <summary>Decides when a host's link should move to the writer that gets its offers. The host then needs one
/// connection instead of two, which halves what the writers keep for it. Thread-safe.</summary>
/// <param name="linked">The address of the link.</param>
internal sealed class LinkPlacement(string linked, TimeProvider time)
{
    /// <summary>Slots move while writers restart, so the link follows only an owner that lasts.</summary>
    public static readonly TimeSpan StableAfter = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private long? _elsewhereSince;

    /// <summary>Records that a writer has completed an offer.</summary>
    /// <returns>True if all offers have gone to other writers for <see cref="StableAfter"/>, so that the link should
    /// move to this one.</returns>
    public bool NoteDelivery(string address)
    {
        lock (_gate)
        {
            _elsewhereSince = address == linked ? null : _elsewhereSince ?? time.GetTimestamp();
            return _elsewhereSince is { } since && time.GetElapsedTime(since) >= StableAfter;
        }
    }
}
