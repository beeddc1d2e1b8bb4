using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Retries;

/// <summary>Dead letters with the same key are retried together.</summary>
/// <param name="Lane">The endpoint and tenant, without a partition.</param>
/// <param name="AcceptedBy">For copies, the URL that accepted them; otherwise empty.</param>
internal sealed record GroupKey(LaneKey Lane, LetterStep Step, RetryCause Cause, string AcceptedBy);

/// <summary>What the retries need to know of a dead letter that has a next step.</summary>
/// <param name="Stream">The hash of its largest stream.</param>
internal sealed record PendingLetter(long Id, DateTimeOffset NotBefore, FragmentFacts Facts, int Stream);

/// <summary>Dead letters that were resent, and that their lane has not settled yet.</summary>
internal sealed class Flight(DateTimeOffset startedAt)
{
    public DateTimeOffset StartedAt => startedAt;

    public long LastId { get; private set; }

    public long Entries { get; private set; }

    /// <summary>The hashes of the streams that were sent.</summary>
    public HashSet<int> Streams { get; } = [];

    /// <summary>The streams that were rejected again, for any reason.</summary>
    public HashSet<int> RejectedStreams { get; } = [];

    public long RejectedEntries { get; private set; }

    /// <summary>Whether entries were rejected again for the cause that they had waited for.</summary>
    public bool HasFailed { get; private set; }

    private long TimestampMax { get; set; } = long.MinValue;

    public void Add(Fragment fragment)
    {
        LastId = fragment.Id;
        Entries += fragment.Facts.Entries;
        TimestampMax = Math.Max(TimestampMax, fragment.Facts.TimestampMax);
        Streams.UnionWith(LetterStreams.List(fragment.Key.Destination, fragment.Facts, fragment.Body.Span));
    }

    public void Fail() => HasFailed = true;

    /// <summary>Counts a new dead letter of the lane, unless it has only other streams or newer entries.</summary>
    public void Note(NewLetter letter, RetryCause awaited)
    {
        if (letter.Facts.TimestampMin > TimestampMax || !Streams.Overlaps(letter.Streams)) return;
        RejectedStreams.UnionWith(letter.Streams);
        RejectedEntries = Math.Min(RejectedEntries + letter.Facts.Entries, Entries);
        HasFailed |= letter.Cause == awaited;
    }
}

/// <summary>A rejection that has just happened.</summary>
/// <param name="Streams">Empty if no retry was in flight.</param>
internal sealed record NewLetter(LaneKey Lane, RetryCause? Cause, FragmentFacts Facts, int[] Streams);

/// <summary>The dead letters of one endpoint and tenant that wait for the same thing, and the schedule of their
/// retries. It does no I/O.</summary>
internal sealed class LetterGroup(GroupKey key)
{
    /// <summary>The most bytes of lines in one retry. It is about one push, so live data waits no longer than it does
    /// for other live data.</summary>
    private const int PortionBytesMax = 1 << 20;

    private const int PortionLettersMax = 256;

    /// <summary>Retries get one part of a lane's time for this many parts that go to live data.</summary>
    private const int LiveShares = 9;

    /// <summary>With <see cref="PortionBytesMax"/>, this is half of Loki's default rate for a tenant.</summary>
    private static readonly TimeSpan PortionEvery = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan BackoffMax = TimeSpan.FromHours(1);

    private static readonly Comparer<PendingLetter> OldestFirst = Comparer<PendingLetter>.Create(
        (left, right) => (left.NotBefore, left.Id).CompareTo((right.NotBefore, right.Id)));

    private readonly SortedSet<PendingLetter> _letters = new(OldestFirst);
    private readonly HashSet<int> _probed = []; // the streams that were tried in this round of probes
    private DateTimeOffset? _failingSince;
    private int _failures;
    private int _proven; // the stream of the last probe
    private long _followedTo; // the last letter that existed when a probe succeeded

    public GroupKey Key => key;

    /// <summary>The lanes that the letters go to; empty if their endpoint is not configured.</summary>
    public LaneKey[] Targets { get; set; } = [];

    public Flight? Flight { get; set; }

    /// <summary>Whether the cause has passed, so that the letters follow each other.</summary>
    public bool IsOpen { get; set; }

    /// <summary>Whether the last lookup had no result, so that the letters need an operator.</summary>
    public bool IsUnanswered { get; set; }

    /// <summary>Nothing is tried before this time.</summary>
    public DateTimeOffset PausedUntil { get; private set; }

    /// <summary>For used-up retries: the timestamp after which a successful push counts.</summary>
    public long RejectedAt { get; set; }

    public int Count => _letters.Count;

    public long Entries { get; private set; }

    /// <summary>Oldest first.</summary>
    public IEnumerable<PendingLetter> Letters => _letters;

    public DateTimeOffset DueAt => _letters.Min?.NotBefore > PausedUntil ? _letters.Min.NotBefore : PausedUntil;

    public void Add(PendingLetter letter)
    {
        _letters.Add(letter);
        Entries += letter.Facts.Entries;
        if (key.Step != LetterStep.Probe || _failingSince is not null) return;
        _failingSince = letter.NotBefore;
        PausedUntil = letter.NotBefore + LetterRules.WaitMin;
    }

    public void Remove(PendingLetter letter)
    {
        if (_letters.Remove(letter)) Entries -= letter.Facts.Entries;
    }

    public void PauseUntil(DateTimeOffset time) => PausedUntil = time;

    /// <summary>Ends a pause that is longer than any that is planned, because the clock was set back.</summary>
    public void CheckClock(DateTimeOffset now)
    {
        if (PausedUntil > now + BackoffMax) PausedUntil = now;
    }

    /// <summary>Stops the letters from following, and waits for the next probe.</summary>
    public void Close(DateTimeOffset now)
    {
        if (IsOpen) _failingSince = now;
        IsOpen = false;
        PausedUntil = now + LetterRules.GetProbeInterval(now - (_failingSince ?? now));
    }

    /// <summary>Chooses the letter whose largest stream is tried next. A policy can block some streams for good, so all
    /// streams get their turn.</summary>
    public PendingLetter ChooseProbe()
    {
        var letter = _letters.FirstOrDefault(candidate => !_probed.Contains(candidate.Stream));
        if (letter is null) _probed.Clear();
        letter ??= _letters.Min!;
        _probed.Add(letter.Stream);
        _proven = letter.Stream;
        return letter;
    }

    /// <summary>Chooses the letters of the next retry.</summary>
    /// <returns>Empty if all letters of a blocked tenant have followed the last probe.</returns>
    public List<PendingLetter> ChoosePortion(DateTimeOffset now)
    {
        var due = _letters.TakeWhile(letter => letter.NotBefore <= now);
        if (key.Cause == RetryCause.Blocked)
            due = due.Where(letter => letter.Id <= _followedTo).OrderBy(letter => letter.Stream != _proven);

        var portion = new List<PendingLetter>();
        var bytes = 0L;
        foreach (var letter in due.Take(PortionLettersMax))
        {
            bytes += letter.Facts.LineBytes;
            if (bytes > PortionBytesMax && portion.Count > 0) break;
            portion.Add(letter);
        }

        return portion;
    }

    /// <summary>Schedules the next retry after the flight has been settled.</summary>
    /// <param name="isLiveWaiting">Whether the lane has a backlog of other data.</param>
    public void Land(DateTimeOffset now, bool isLiveWaiting)
    {
        var flight = Flight!;
        Flight = null;
        var took = now - flight.StartedAt;
        var pause = isLiveWaiting ? took * LiveShares : PortionEvery - took;
        var resumeAt = now + (pause < LetterRules.WaitMax ? pause : LetterRules.WaitMax);
        if (flight.HasFailed) NoteFailure(flight, now);
        else
        {
            _failures = 0;
            PausedUntil = now;
            if (key.Step == LetterStep.Probe && !IsOpen) Open();
        }

        if (PausedUntil < resumeAt) PausedUntil = resumeAt;
    }

    /// <summary>Waits 30 s after the first failure, and twice as long after each further one.</summary>
    private void BackOff(DateTimeOffset now)
    {
        var wait = LetterRules.WaitMin * Math.Pow(2, Math.Min(_failures++, 10));
        PausedUntil = now + (wait < BackoffMax ? wait : BackoffMax);
    }

    private void Open()
    {
        IsOpen = true;
        _followedTo = _letters.Count == 0 ? 0 : _letters.Max(letter => letter.Id);
    }

    private void NoteFailure(Flight flight, DateTimeOffset now)
    {
        if (key.Step == LetterStep.AwaitSuccess)
        {
            // Back off only if the endpoint had accepted other data. After an outage, its next success counts at once.
            if (IsOpen) BackOff(now);
            IsOpen = false;
        }
        else if (key.Cause == RetryCause.Blocked && IsOpen)
        {
            // Some streams are still blocked, and the letters of the others go on.
            if (flight.RejectedEntries == flight.Entries) PausedUntil = now + LetterRules.WaitMin;
        }
        else if (key.Step == LetterStep.Probe)
        {
            Close(now);
        }
    }
}
