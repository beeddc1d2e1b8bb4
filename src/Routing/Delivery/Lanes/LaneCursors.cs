namespace Weir.Routing.Delivery.Lanes;

/// <summary>Tracks the state of a lane's fragments by their ids, which increase but have gaps. Not
/// thread-safe.</summary>
/// <remarks>
/// <code>
///   acknowledged | in memory: with the runner, then queued | only in the spool |
///          AcknowledgedTo                              LoadedTo             LastId
/// </code>
/// Invariants:
/// <list type="bullet">
/// <item><c>AcknowledgedTo ≤ LoadedTo ≤ LastId</c>. Of these three, only <see cref="LoadedTo"/> ever decreases.</item>
/// <item>A new fragment stays in memory only if no older one is waiting in the spool, which preserves the order.</item>
/// <item>In memory, the fragments that were read from the spool precede those that count against the window.</item>
/// <item>A fragment that is in doubt, or that a runner has ever taken, is never dropped.</item>
/// <item>A dropped fragment is never loaded.</item>
/// </list>
/// </remarks>
internal sealed class LaneCursors
{
    private long _readTo; // the last fragment that was read from the spool
    private long _begunTo; // fragments up to here are in doubt
    private long _takenTo; // the highest id that a runner has taken; unlike _begunTo, it never decreases
    private (long After, long To) _dropped; // the spool returns these fragments until the last drop is committed

    public long AcknowledgedTo { get; private set; }

    public long LoadedTo { get; private set; }

    /// <summary>The newest fragment, or 0 if the lane has never had one.</summary>
    public long LastId { get; private set; }

    /// <summary>Whether the next fragments have to be read from the spool.</summary>
    public bool IsSpilled => LoadedTo < LastId;

    /// <summary>Only fragments with a higher id may be dropped.</summary>
    public long DropAfter => Math.Max(ProtectedTo, _dropped.To);

    private long ProtectedTo => Math.Max(_takenTo, _begunTo);

    /// <summary>Whether an earlier push of the fragment may have reached the endpoint.</summary>
    public bool IsInDoubt(long id) => id <= _begunTo;

    /// <summary>Whether a fragment in memory counts against the <see cref="Window"/>.</summary>
    public bool IsInWindow(long id) => id > _readTo;

    public bool IsLastRead(long id) => id == _readTo;

    /// <summary>Positions new cursors before a backlog that is already in the spool.</summary>
    public void Restore(long firstId, long begunTo)
    {
        AcknowledgedTo = LoadedTo = LastId = firstId - 1;
        _begunTo = begunTo;
    }

    /// <summary>Appends a fragment that stays in memory. Requires that the lane is not spilled.</summary>
    public void AddLoaded(long id) => LoadedTo = LastId = id;

    /// <summary>Appends the fragments up to an id, which are only in the spool.</summary>
    public void AddSpilled(long id) => LastId = id;

    /// <summary>Records a fragment that was read from the spool.</summary>
    /// <returns>False if the fragment has been dropped.</returns>
    public bool TryLoad(long id)
    {
        if (id > _dropped.After && id <= _dropped.To) return false;
        _readTo = id;
        return true;
    }

    /// <summary>Ends a read from the spool. The next read starts after this id.</summary>
    public void FinishLoad(long to) => LoadedTo = to;

    /// <summary>Records that the queued fragments, starting with this one, have left memory.</summary>
    public void Unload(long firstId) => LoadedTo = firstId - 1;

    /// <summary>Records that all unacknowledged fragments have left memory, including the runner's.</summary>
    public void Rewind() => LoadedTo = AcknowledgedTo;

    /// <summary>Records that the runner took the fragments up to an id, which puts them in doubt.</summary>
    public void Take(long to) => (_takenTo, _begunTo) = (Math.Max(_takenTo, to), Math.Max(_begunTo, to));

    /// <summary>Puts exactly the fragments up to an id in doubt.</summary>
    public void SetBegun(long to) => _begunTo = to;

    public void Acknowledge(long to) => AcknowledgedTo = Math.Max(AcknowledgedTo, to);

    /// <summary>Drops the fragments from <see cref="DropAfter"/> up to an id. Requires that none of them is in
    /// memory, and that the previous drop is committed.</summary>
    public void Drop(long to) => _dropped = (ProtectedTo, to);
}
