namespace Weir.Routing.Delivery.Lanes;

/// <summary>Remembers when the fragments of a lane were stored. The precision starts at a second, and gets coarser for
/// a long backlog to bound the memory. It uses the monotonic clock, so changes of the wall clock have no
/// effect.</summary>
internal sealed class AgeMarks(TimeProvider time)
{
    private const int MarksMax = 1024;

    private readonly List<(long Id, long At)> _marks = [];
    private TimeSpan _spacing = TimeSpan.FromSeconds(1);
    private long _newestAt;
    private TimeSpan _stopped; // the node's downtime since the oldest fragment was stored

    /// <summary>The time between storing the oldest and the newest fragment, without the node's downtime.</summary>
    public TimeSpan InputTime =>
        _marks.Count > 0 ? time.GetElapsedTime(_marks[0].At, _newestAt) - _stopped : TimeSpan.Zero;

    /// <summary>Records a fragment that has just been stored.</summary>
    public void Add(long id)
    {
        var now = time.GetTimestamp();
        _newestAt = now;
        if (_marks.Count > 0 && time.GetElapsedTime(_marks[^1].At, now) < _spacing) return;
        if (_marks.Count == MarksMax) Thin();
        _marks.Add((id, now));
    }

    /// <summary>Records the lane's first fragment, if an earlier process stored it.</summary>
    /// <param name="storedAt">The wall-clock time of storage. It can be in the future if the clock was ahead
    /// then.</param>
    /// <param name="inputTime">The time over which all stored fragments were received, without downtime; null if it is
    /// unknown.</param>
    public void AddStored(long id, DateTimeOffset storedAt, TimeSpan? inputTime = null)
    {
        var age = time.GetUtcNow() - storedAt;
        if (age < TimeSpan.Zero) age = TimeSpan.Zero;
        _stopped = age - (inputTime ?? age);
        _newestAt = time.GetTimestamp();
        _marks.Add((id, _newestAt - (long)(age.TotalSeconds * time.TimestampFrequency)));
    }

    /// <summary>An upper bound for the age of the first fragment after <paramref name="acknowledged"/>.</summary>
    public TimeSpan AgeAfter(long acknowledged)
    {
        var passed = 0;
        while (passed + 1 < _marks.Count && _marks[passed + 1].Id <= acknowledged + 1) passed++;
        _marks.RemoveRange(0, passed);
        if (passed > 0) _stopped = TimeSpan.Zero;
        return _marks.Count > 0 ? time.GetElapsedTime(_marks[0].At) : TimeSpan.Zero;
    }

    public void Clear()
    {
        _marks.Clear();
        _stopped = TimeSpan.Zero;
    }

    private void Thin()
    {
        for (var i = 1; i < _marks.Count; i++) _marks.RemoveAt(i); // removes every second mark
        _spacing *= 2;
    }
}
